// The Python process of a stage, which attaches to the agent and serves some layers of a model, its chat API,
// or both. The other end is myelin/_layer_command.py. The process ends with its input, and so with the agent.

import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { parseBoundedJson, redactUrls, shellWord } from '@myelin/base'
import { type Checked, count, listOf, openRecord, text } from '@myelin/base/check'
import type { ProcessGroups } from '@myelin/command/processes'
import { type Carried, surrounded } from '@myelin/command/surroundings'
import { ShareError } from '../errors.ts'
import { descriptionBytesMax, listedMax, nameBytesMax } from '../limits.ts'
import { chatFiles } from '../names.ts'
import { freeMemoryBytes } from './free-memory.ts'
import { type Used, usedCheck } from './token-usage.ts'

export interface StageProgram {
  /** The absolute path of the interpreter. */
  readonly python: string
  /** All variables of the process. It inherits none from the agent. */
  readonly environment: Readonly<Record<string, string>>
  /** A name on Hugging Face, or the absolute path of a folder. */
  readonly model: string
  /** Both ends are included. Without this, the stage gets layers by its memory. */
  readonly layers?: { readonly first: number; readonly last: number } | undefined
  readonly dtype?: string | undefined
  readonly bits?: 8 | 4 | undefined
  readonly device?: string | undefined
  readonly revision?: string | undefined
  readonly threads?: number | undefined
  readonly memoryBytesMax?: number | undefined
  readonly weightBytesMax?: number | undefined
  readonly chat?: ChatTerms | undefined
}

export interface ChatTerms {
  readonly port: number
  /** The absolute paths of their folders, by name. */
  readonly adapters: Readonly<Record<string, string>>
  readonly hasNoLayers?: boolean | undefined
}

export interface StageLaunch extends StageProgram, Carried {
  readonly folder: string
  /** The socket of the agent. Without it, the process starts an agent in memory. */
  readonly door: string | undefined
  /** The ids of the agents that may call it. Undefined stands for all whose roles permit it. */
  readonly owners: readonly string[] | undefined
}

const servedCheck = openRecord({
  model: text(nameBytesMax),
  first: count,
  last: count,
  layerCount: count,
  dtype: text(nameBytesMax),
  device: text(nameBytesMax),
})
export type ServedLayers = Checked<typeof servedCheck>
const chatCheck = openRecord({ port: count, models: listOf(text(nameBytesMax), listedMax + 1) })

export interface ServedChat {
  readonly url: string
  readonly models: readonly string[]
  /** It holds the key of the user `owner`. */
  readonly keyFile: string
}

/** It has the fields of both, or of one. */
export type Served = Partial<ServedLayers & ServedChat>

interface StageListener {
  /** Called again when the stage has moved to other layers. */
  serving(served: Served): void
  used(used: Used): void
  /** An empty text withdraws the last one. */
  warn(text: string): void
  log(line: string): void
}

export interface StageProcess {
  /** Resolves with the reason when the process and its descendants have ended. */
  readonly ended: Promise<ShareError>
  end(): Promise<void>
}

/** What Python takes with PyTorch and Transformers, before it has any weights. */
const pythonBytes = 500e6
const secretName = /TOKEN|KEY|SECRET|PASSW/i
/** A shorter value, such as the 1 of HF_HUB_DISABLE_IMPLICIT_TOKEN, is no secret. */
const secretLengthMin = 8

export function startStage(
  groups: ProcessGroups,
  launch: StageLaunch,
  listener: StageListener,
): StageProcess {
  const { python, environment, folder, ...terms } = launch
  const command = surrounded([python, '-u', '-m', 'myelin._layer_command'], launch)
  const { child, end } = groups.start(command, environment, folder)
  let reason: string | undefined
  const log = (line: string) => {
    if (/No module named '?myelin\b/.test(line)) reason ??= lacksPackage(python)
    else if (line.trim() !== '') listener.log(shown(line, environment))
  }
  const report = (line: string) => {
    const parsed = parseBoundedJson(line)
    const { serving, used, warning, error } = Object(parsed.ok && parsed.value)
    const served = servedOf(serving, folder)
    if (typeof error === 'string') reason = shown(error, environment)
    else if (typeof warning === 'string') listener.warn(shown(warning, environment))
    else if (usedCheck.accepts(used)) listener.used(used)
    else if (served === undefined) log(line)
    else if (isAsAsked(served, launch)) listener.serving(served)
    else {
      reason = lacksPackage(python)
      void end()
    }
  }
  const own = {
    keysFile: join(folder, chatFiles.keys),
    freeBytes: Math.max(0, freeMemoryBytes() - pythonBytes),
  }
  child.stdin.on('error', () => {}).write(`${JSON.stringify({ ...terms, ...own })}\n`)
  createInterface({ input: child.stdout }).on('line', report)
  createInterface({ input: child.stderr }).on('line', log)
  // A descendant can keep the output open.
  child.on('exit', () => void end())
  const ended = new Promise<string>((resolve) => {
    child.on('error', (error) => resolve(`cannot start ${python} (${Object(error).code})`))
    child.on('close', (code, signal) =>
      resolve(reason ?? `Python has ended with ${signal ?? `code ${code}`}`),
    )
  })
  return { end, ended: ended.finally(end).then((why) => new ShareError('SHARE_FAILED', why)) }
}

function servedOf(report: unknown, home: string): Served | undefined {
  const { model, first, last, layerCount, dtype, device, chat } = Object(report)
  const layers = servedCheck.accepts(report) && { model, first, last, layerCount, dtype, device }
  if (!chatCheck.accepts(chat)) return layers || undefined
  const url = `http://127.0.0.1:${chat.port}/v1`
  return { ...layers, url, models: chat.models, keyFile: join(home, chatFiles.ownerKey) }
}

/** An older package ignores the terms that it does not know. */
function isAsAsked({ url, dtype }: Served, { chat, bits }: StageProgram): boolean {
  return (!chat || url !== undefined) && (!bits || dtype?.includes('+') !== false)
}

function lacksPackage(python: string): string {
  const install = `${shellWord(python)} -m pip install WHEEL`
  return `Python lacks the package myelin, or has an older one; use another --python, or install the wheel of this release: ${install}`
}

/** The reason of a failure reaches the log and the dashboard, so it must hold no token. */
function shown(line: string, environment: StageProgram['environment']): string {
  const withoutTokens = Object.entries(environment)
    .filter(([name, value]) => secretName.test(name) && value.length >= secretLengthMin)
    .reduce((rest, [, value]) => rest.replaceAll(value, '***'), line)
  return redactUrls(withoutTokens.replace(/\s*\n\s*/g, ' ').slice(0, descriptionBytesMax)).trimEnd()
}
