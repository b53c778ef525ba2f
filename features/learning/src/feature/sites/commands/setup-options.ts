// The options with which an owner sets the terms of a site, and how it starts Python.

import { execFile } from 'node:child_process'
import { statSync } from 'node:fs'
import { getPriority, tmpdir } from 'node:os'
import { parse } from 'node:path'
import { promisify } from 'node:util'
import { shellWord } from '@myelin/base'
import {
  CliError,
  lastingProgram,
  linkedPath,
  type OptionSpecs,
  type OptionValues,
  usageError,
} from '@myelin/command'
import type { Environment } from '@myelin/command/processes'
import { findPython, pythonEnvironment } from '@myelin/command/python'
import { ownUmask } from '@myelin/command/surroundings'
import { deltaMin } from '../../../limits.ts'
import { choiceOf, positiveNumber } from '../../swarm/privacy-options.ts'
import { agentIdCheck } from '../protocol.ts'
import type { Launch, SiteTerms } from '../site-terms.ts'

const importMs = 60_000
const text = (value: string, describes: string) => ({ kind: 'text', value, describes }) as const

export const setupOptions = {
  data: text('DIR', 'Folder of your data, in which programs run.'),
  epsilon: text('E', 'Privacy budget for all experiments together, or none (default: none).'),
  per: text('UNIT', 'What the budget protects: site (the default) or example.'),
  delta: text('D', 'The delta of the budget (default: 1e-5).'),
  private: { kind: 'flag', describes: 'Refuse experiments without secure aggregation.' },
  fellow: {
    ...text(
      'AGENT',
      'The id of a site that may be in a masked sum with this one, or any (the default).',
    ),
    repeats: true,
  },
  python: text('PROGRAM', "The interpreter (default: the wheel's own, or python3)."),
  env: {
    ...text('NAME[=VALUE]', 'A further variable for programs; without a value, your own.'),
    repeats: true,
  },
} as const satisfies OptionSpecs

type SetupValues = OptionValues<typeof setupOptions>

export function givesSetup(options: SetupValues): boolean {
  const values = Object.keys(setupOptions).flatMap((name) => options[name as keyof SetupValues])
  return values.some((value) => value !== undefined && value !== false)
}

/** What is not given stays as it was `before`. */
export function termsOf(options: SetupValues, own: Environment, before?: SiteTerms): SiteTerms {
  const data = options.data === undefined ? before?.data : linkedPath(options.data, own)
  if (data === undefined || options.data === '')
    throw usageError('name the folder of your data with --data')
  if (options.data !== undefined && !statSync(data, { throwIfNoEntry: false })?.isDirectory())
    throw new CliError(
      'CLI_INPUT',
      `${shellWord(data)} is no folder; name that of your data with --data`,
    )
  const named = options.fellow.join() === 'any' ? [] : options.fellow
  if (!named.every(agentIdCheck.accepts))
    throw usageError('--fellow takes the agent id that "myelin status" shows at that site')
  const budget = budgetOf(options, before?.budget)
  return {
    data,
    ...(budget && { budget }),
    isPrivate: options.private || (before?.isPrivate ?? false),
    fellows: options.fellow.length > 0 ? named : (before?.fellows ?? []),
  }
}

function budgetOf(options: SetupValues, before: SiteTerms['budget']): SiteTerms['budget'] {
  const epsilon =
    options.epsilon === 'none'
      ? undefined
      : (positiveNumber('epsilon', options.epsilon) ?? before?.epsilon)
  if (epsilon === undefined) {
    if ((options.per ?? options.delta) !== undefined)
      throw usageError('--per and --delta need --epsilon')
    return undefined
  }
  const delta = options.delta === undefined ? before?.delta : Number(options.delta)
  if (delta !== undefined && !(delta >= deltaMin && delta < 1))
    throw usageError(`--delta must be at least ${deltaMin}, and below 1`)
  const per = choiceOf('per', options.per ?? before?.per ?? 'site', ['site', 'example'] as const)
  return { epsilon, per, ...(delta !== undefined && { delta }) }
}

/** Tries the interpreter, because a token works only once. */
export async function launchOf(options: SetupValues, own: Environment): Promise<Launch> {
  const environment = pythonEnvironment(own, options.env)
  const python = await findPython(options.python, own)
  // The current folder would be searched for the package.
  const setting = { env: environment, cwd: parse(tmpdir()).root, timeout: importMs }
  await promisify(execFile)(python, ['-c', 'import myelin._site_command'], setting).catch(
    (cause) => {
      const fix = `use another --python, or install the wheel of this release: ${shellWord(python)} -m pip install WHEEL`
      const message = `Python lacks the package myelin, or has an older one; ${fix}`
      throw new CliError('CLI_INPUT', message, { cause })
    },
  )
  const { program, words } = lastingProgram(own)
  return {
    python,
    environment,
    command: [program, ...words],
    umask: ownUmask(),
    priority: getPriority(),
  }
}
