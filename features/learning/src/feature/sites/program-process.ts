// The Python process of an approved program. The other end is myelin/_site_command.py. The process ends with
// its input, and so with the agent. What it prints may quote the data, so that goes to one file and nowhere else.

import { addAbortListener } from 'node:events'
import { appendFileSync, existsSync, renameSync, statSync } from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import { kib } from '@myelin/base'
import { type Checked, oneOf, openRecord, optional, text } from '@myelin/base/check'
import { ProcessGroups } from '@myelin/command/processes'
import { commandVariable } from '@myelin/command/python'
import { surrounded } from '@myelin/command/surroundings'
import type { AgentId } from '@myelin/identity'
import { graceMs, outputBytesMax } from './limits.ts'
import { runStore } from './names.ts'
import { entryOf, type Program } from './program.ts'
import { writeProgram } from './program-files.ts'
import { decodeJson, detailOf } from './protocol.ts'
import type { Launch, SiteTerms } from './site-terms.ts'

const outcomeBytesMax = 8 * kib
const outcomeCheck = openRecord({
  /** After `crashed`, another start may succeed. */
  outcome: oneOf('finished', 'refused', 'failed', 'stopped', 'crashed'),
  detail: optional(text(outcomeBytesMax)),
})

export type Outcome = Checked<typeof outcomeCheck>

export interface ProgramStart {
  /** An absolute path. */
  readonly home: string
  readonly trainer: AgentId
  readonly program: Program
  readonly terms: SiteTerms
  readonly launch: Launch
}

export function outputPath(home: string): string {
  return resolve(home, runStore, 'output.log')
}

/** Resolves when the process and its descendants have ended. */
export async function runProgram(start: ProgramStart, signal: AbortSignal): Promise<Outcome> {
  const { home, trainer, program, terms, launch } = start
  const folder = join(home, runStore, 'program')
  await writeProgram(folder, program)
  signal.throwIfAborted()
  // After an upgrade, the files of the command may be gone, and Python then finds the command itself.
  const hasCommand = launch.command.every((word) => !isAbsolute(word) || existsSync(word))
  const environment = {
    ...launch.environment,
    // Otherwise, a process that the program starts would import from the folder of the data.
    PYTHONSAFEPATH: '1',
    ...(hasCommand && { MYELIN_COMMAND: commandVariable(launch.command) }),
  }
  using groups = new ProcessGroups(graceMs)
  const words = surrounded([launch.python, '-u', '-m', 'myelin._site_command'], launch)
  const { child, end } = groups.start(words, environment, join(home, runStore))
  using _ = addAbortListener(signal, () => void end())
  const input = {
    ...terms,
    home,
    coordinator: trainer,
    folder,
    entry: entryOf(program),
  }
  child.stdin.on('error', () => {}).write(`${JSON.stringify(input)}\n`)
  let report = Buffer.alloc(0)
  child.stdout.on('data', (chunk: Buffer) => {
    if (report.length < outcomeBytesMax) report = Buffer.concat([report, chunk])
  })
  child.stderr.on('data', (chunk: Buffer) => keepOutput(outputPath(home), chunk))
  // A descendant can keep the output open.
  child.on('exit', () => void end())
  const detail = await new Promise<string>((settle) => {
    child.on('error', (error) => settle(`Python cannot be started (${Object(error).code})`))
    child.on('close', (code, killer) => settle(`Python has ended with ${killer ?? `code ${code}`}`))
  })
  await end()
  const found = decodeJson(outcomeCheck, report) ?? { outcome: 'crashed', detail }
  return { outcome: found.outcome, detail: found.detail && detailOf(found.detail) }
}

function keepOutput(path: string, chunk: Uint8Array): void {
  try {
    appendFileSync(path, chunk, { mode: 0o600 })
    if (statSync(path).size > outputBytesMax) renameSync(path, `${path}.1`)
  } catch {
    // A full disk must not end the agent.
  }
}
