// myelin learn start: starts a training that lasts, or goes on with it.

import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { shellWord } from '@myelin/base'
import { CliError, type DefineCommand, defineCommand, usageError } from '@myelin/command'
import type { TrainingHost } from '../../host.ts'
import { LastingTraining } from '../../learn/lasting-training.ts'
import { givenOptions, isOwnModel, learnOptions } from '../../learn/learn-options.ts'
import { refuseModelOptions } from '../../learn/model-options.ts'
import { givenRole, lastingRole } from '../../learn/standby-role.ts'
import { steeringOf, steeringOptions } from '../../learn/steering.ts'
import {
  readRecordIfAny,
  stateOf,
  type TrainingRecord,
  trainingHome,
  trainingHomeOption,
} from '../../learn/training-record.ts'
import { planExperiment } from '../../sites/experiment-plan.ts'
import { standbyOptions } from '../../swarm/coordinators.ts'
import { orProgramGone } from '../../swarm/parent.ts'
import { wholeNumber } from '../../swarm/training-options.ts'

const define: DefineCommand<TrainingHost> = defineCommand

export const learnStart = define({
  name: 'learn start',
  summary: 'Start or resume federated learning that others can join.',
  details: [
    'Trains on this machine, and prints a command for each further worker. Run these on other machines, and send them over a channel that you trust. With --target, it trains on the tables of all workers. Otherwise it begins when all are there, or after a minute.',
    'The folder of the training keeps everything. Run the command again to go on after a stop. "myelin learn status" shows the training from another terminal, and "myelin learn export" takes the result away.',
    'By default, only agents on this machine can join. For others, add --listen /ip4/0.0.0.0/tcp/4001.',
    'With --standbys 2, two further coordinators follow the training, and one of them takes over if this one fails. Start them with the same training options and --join. Each worker then needs a token of each coordinator.',
  ],
  options: {
    ...learnOptions,
    ...trainingHomeOption,
    here: {
      kind: 'text',
      value: 'N',
      describes: 'Number of workers on this machine (default 1, or 0 for your own model).',
    },
    tokens: {
      kind: 'text',
      value: 'N',
      describes:
        'Number of further workers that can join (default: those that --agents asks for, and 0 after a restart).',
    },
    wait: {
      kind: 'text',
      value: 'SECONDS',
      describes:
        'How long a training on tables waits for a site (default 600 to join, and 30 later), or how long the workers of your own model have for a task.',
    },
    'min-agents': {
      kind: 'text',
      value: 'N',
      describes:
        'Let a training on tables go on with N sites if the others are lost (default: all, or two thirds with --average). For your own model, the fewest updates of a round (default 1).',
    },
    ...steeringOptions,
    ...standbyOptions,
    program: {
      kind: 'text',
      value: 'PATH',
      describes:
        'For --sites: the Python file that defines train(task), or a folder with such a train.py. Each site runs it once its owner has approved it.',
    },
    sites: {
      kind: 'text',
      value: 'NAMES',
      describes:
        'Train your own model at these standing sites, with commas between them. All are needed, unless you give --min-agents.',
    },
    'agent-home': {
      kind: 'text',
      value: 'DIR',
      describes:
        'For --sites: the folder of the running agent that they have joined (default: the agent that other commands use).',
    },
    attached: {
      kind: 'flag',
      describes:
        'Stop when the standard input closes, or the program that started this ends. For your own model, the line "end" there ends the training with its last finished round.',
    },
    listen: {
      kind: 'text',
      value: 'ADDRESS',
      repeats: true,
      describes: 'Address to listen on (default: a free port for agents on this machine).',
    },
  },
  examples: [
    'myelin learn start',
    'myelin learn start --target diagnosis --data patients.csv --private',
    'myelin learn start --agents 5 --private --listen /ip4/0.0.0.0/tcp/4001',
    'myelin learn start --model first.safetensors --rounds 5',
    'myelin learn start --model first.safetensors --program train.py --sites north,south,island',
  ],
  run: async ({ host, options, output, signal: stop }) => {
    using program = options.attached ? orProgramGone(stop) : undefined
    const role = await givenRole(options)
    if (options.attached && !options['ask-values']) process.stdin.resume()
    const signal = program?.signal ?? stop
    const home = options.home ?? trainingHome
    const stored = await readRecordIfAny(home)
    const named = givenOptions({
      ...options,
      ...(options.data !== undefined && { data: resolve(options.data) }),
      ...(isOwnModel(options.model) && { model: resolve(options.model) }),
    })
    const before = stored && isToReplace(stored, named, home) ? undefined : stored
    const { program: path, sites, 'agent-home': agentHome } = options
    const experiment = await planExperiment(
      { program: path, sites, 'agent-home': agentHome },
      { host, home, resumes: before !== undefined },
    )
    const isBare = before !== undefined && Object.keys(named).every((name) => name === 'rounds')
    const given = experiment && !isBare ? withSites(named, options, experiment.sites.length) : named
    const wait = wholeNumber('wait', options.wait, 1, 604_800)
    const { target, model, private: isPrivate } = before?.options ?? given
    const sitesMin = wholeNumber('min-agents', options['min-agents'], isPrivate ? 3 : 1, 256)
    if ((wait ?? sitesMin) !== undefined && target === undefined && !isOwnModel(model))
      throw usageError('--wait and --min-agents need --target, or --model with a .safetensors file')
    const steering = steeringOf(
      { ...options, model },
      { wait, quorum: sitesMin },
      isBare ? before.steering : undefined,
    )
    if (experiment !== undefined && (sitesMin ?? 0) > experiment.sites.length)
      throw usageError(`--min-agents is above the ${experiment.sites.length} sites that you name`)
    const training = await LastingTraining.open({
      host,
      home,
      before,
      output,
      signal,
      given: before === undefined ? given : continued(before, given, home),
      steering,
      experiment,
      role: lastingRole(role, stored, {
        options: before?.options ?? given,
        hasSites: experiment !== undefined,
      }),
      program: {
        isAttached: options.attached,
        asksValues: options['ask-values'],
        roundsFolder: options['keep-rounds'],
      },
      here: wholeNumber('here', options.here, 0, 64),
      tokens: wholeNumber('tokens', options.tokens, 0, 1024),
      listen: options.listen,
      sitesMin,
      waitMs: wait && 1000 * wait,
    })
    if (!isOwnModel(given.model)) refuseModelOptions(given)
    await mkdir(home, { recursive: true, mode: 0o700 })
    await training.run()
    return 0
  },
})

/** The sites are the workers. */
function withSites(
  given: TrainingRecord['options'],
  { here, tokens }: { readonly here: string | undefined; readonly tokens: string | undefined },
  sites: number,
): TrainingRecord['options'] {
  if (!isOwnModel(given.model) || given.target !== undefined)
    throw usageError('--sites needs --model with a .safetensors file')
  if ((given.agents ?? here ?? tokens) !== undefined)
    throw usageError('--sites names the workers; leave out --agents, --here and --tokens')
  return { ...given, agents: `${sites}` }
}

/**
 * A training on tables that has stopped in its survey has nothing to go on with, and neither has a standby whose options
 * were not those of the others. So other options may correct them.
 */
function isToReplace(
  stored: TrainingRecord,
  given: TrainingRecord['options'],
  home: string,
): boolean {
  const isIdleStandby = stored.standbys === 0 && stored.results.length === 0
  const hasNothing =
    stored.options.target !== undefined && !existsSync(join(home, 'table.checkpoint'))
  const isOther = !isDeepStrictEqual(given, stored.options)
  const isCorrection =
    given.target === undefined ? isIdleStandby && isOwnModel(given.model) : hasNothing
  return isCorrection && isOther && stateOf(stored) === 'stopped'
}

/** Returns the options with which a training goes on. That of your own model may get more rounds. */
function continued(
  before: TrainingRecord,
  given: TrainingRecord['options'],
  home: string,
): TrainingRecord['options'] {
  const folder = shellWord(home)
  const state = stateOf(before)
  // The noise was chosen so that the budget lasts for the first number of rounds.
  const mayGrow = isOwnModel(before.options.model) && before.options.epsilon === undefined
  const isLonger = mayGrow && Number(given.rounds) > before.rounds
  const options = isLonger ? { ...before.options, rounds: given.rounds } : before.options
  if (state === 'ended' && !isLonger) {
    const more = mayGrow ? `give --rounds above ${before.rounds}, ` : ''
    const mend = `take the result with "myelin learn export FILE --home ${folder}", ${more}or name another folder with --home`
    throw new CliError('CLI_HOME', `the training in ${folder} has ended; ${mend}`)
  }
  if (state !== 'stopped' && state !== 'ended')
    throw new CliError(
      'CLI_HOME',
      `the training in ${folder} is running as process ${before.processId}; stop that, or see "myelin learn status --home ${folder}"`,
    )
  // The bound on the noise only decides whether a training begins.
  const { 'max-noise': bound } = options
  const same = bound === undefined ? given : { 'max-noise': bound, ...given }
  if (Object.keys(given).length > Number(isLonger) && !isDeepStrictEqual(same, options)) {
    const mend = 'give the same or none to go on with it, or name another folder with --home'
    const which = differences(options, same).join(', ')
    throw usageError(`the training in ${folder} has other options (${which}); ${mend}`)
  }
  return options
}

function differences(
  before: TrainingRecord['options'],
  given: TrainingRecord['options'],
): string[] {
  const shown = (value: unknown) =>
    value === undefined ? 'left out' : value === true ? 'set' : value
  return (Object.keys({ ...before, ...given }) as (keyof typeof given)[])
    .filter((name) => !isDeepStrictEqual(before[name], given[name]))
    .map((name) => `--${name} was ${shown(before[name])} and is now ${shown(given[name])}`)
}
