// What one start, or one file, states about the requirements of an agent.

import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Origin } from '@myelin/config'
import { settingAt } from '@myelin/config'
import { expandHome } from '@myelin/feature'
import { type Provenance, provenanceOf } from '../configuration/configuration.ts'
import { isPathSetting, sourceOfFile } from './own-files.ts'
import { requiredOptions, requiredSettings } from './requirement-list.ts'
import {
  type Requirement,
  type Requirements,
  realPathOf,
  recordPath,
  type Source,
} from './settings-record.ts'

/**
 * `settings` are options of `createAgent`, or a loaded configuration. Its defaults state nothing,
 * and neither does what it has from the home.
 */
export function statedIn(home: string, settings: object): Requirements {
  const loaded = provenanceOf(settings)
  const stated = new Map<string, Requirement>()
  for (const path of [...requiredSettings, ...Object.keys(requiredOptions)]) {
    const given = settingAt(settings, path)
    if (given === undefined) continue
    const isLoaded = isDeepStrictEqual(given, settingAt(loaded?.value, path))
    const origin = isLoaded ? loaded?.origins.get(path) : undefined
    if (origin?.kind === 'default' || origin?.name === recordPath(home)) continue
    stated.set(path, { value: storable(path, given), source: sourceOf(origin, loaded) })
  }
  return stated
}

/** Whether this is the program that has stated something before. An option is easily forgotten, so a command is none. */
export function isThisStart(source: Source): boolean {
  const isPython = process.env._MYELIN_PROGRAM !== undefined
  return (
    isDeepStrictEqual(source, thisProgram()) ||
    (isPython && isDeepStrictEqual(source, thisCommandLine()))
  )
}

function storable(path: string, value: unknown): unknown {
  if (path === 'policyEngine') return true
  return isPathSetting(path) && typeof value === 'string' ? resolve(expandHome(value)) : value
}

function sourceOf(origin: Origin | undefined, loaded: Provenance | undefined): Source {
  if (origin?.kind === 'environment') return { kind: 'environment', name: origin.name }
  if (origin?.kind === 'flag') return thisCommandLine()
  const file = loaded?.files.findLast(({ name }) => name === origin?.name)
  // A program may pass content under any name.
  return file !== undefined && existsSync(file.name) ? sourceOfFile(file) : thisProgram()
}

function thisProgram(): Source {
  return { kind: 'code', name: realPathOf(process.argv[1] ?? '[eval]') }
}

/** The words apart from `--set`, in their folder. They may contain secrets. Python adds the path of its program. */
function thisCommandLine(): Source {
  const words = process.argv.slice(2)
  const rest = words.filter((word, at) => !/^--set(?:=|$)/.test(word) && words[at - 1] !== '--set')
  return {
    kind: 'flag',
    name: hash('sha256', JSON.stringify([process.cwd(), rest, process.env._MYELIN_PROGRAM])).slice(
      0,
      16,
    ),
  }
}
