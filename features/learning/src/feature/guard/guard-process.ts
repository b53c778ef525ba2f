// The guard of a worker as a process, which answers on its standard input and output.

import { join } from 'node:path'
import type { Logger } from '@myelin/base'
import { fileStore, systemRandom } from '@myelin/base/system'
import { CliError, usageError } from '@myelin/command'
import { type AgentId, parseAgentId, publicKeyOf } from '@myelin/identity'
import { lockBeside } from '@myelin/storage'
import type { StatementSigner } from '../../statement-signer.ts'
import type { TrainingAgent, TrainingHost } from '../host.ts'
import { deltaOf } from '../learn/model-options.ts'
import { orProgramGone } from '../swarm/parent.ts'
import { choiceOf, positiveNumber } from '../swarm/privacy-options.ts'
import type { WorkerOptions } from '../swarm/work-on-training.ts'
import { lockTraining } from '../training-folder.ts'
import { answerGuardCalls, type GuardLink } from './guard-calls.ts'
import { pipedInput } from './piped-input.ts'

/** Another guard holds the lock of an account only for one entry. */
const accountWaitMs = 10_000

export interface GuardOptions
  extends Pick<WorkerOptions, 'home' | 'private' | 'epsilon' | 'fellow'> {
  readonly per: string | undefined
  readonly delta: string | undefined
  readonly account: string | undefined
  readonly 'whole-plan': boolean
}

export async function serveGuard(options: GuardOptions, host: GuardHost, stop: AbortSignal) {
  using program = orProgramGone(stop)
  const { signal } = program
  await serveGuardOn({ input: pipedInput(signal), output: process.stdout, signal }, options, host)
}

export interface GuardHost extends Pick<TrainingHost, 'stderrLogger'> {
  /** Without it, the guard signs as an agent of its own. */
  openSigner?(): Promise<StatementSigner & AsyncDisposable>
  createAgent(
    ...options: Parameters<TrainingHost['createAgent']>
  ): Promise<Pick<TrainingAgent, 'id' | 'security'> & AsyncDisposable>
}

export async function serveGuardOn(link: GuardLink, options: GuardOptions, host: GuardHost) {
  const { home, account = home } = options
  await answerGuardCalls(link, async (resources) => {
    const fellows = options.fellow.length === 0 ? undefined : options.fellow.map(fellowOf)
    const epsilon = positiveNumber('epsilon', options.epsilon)
    resources.use(lockTraining(home))
    const signer = resources.use(await (host.openSigner?.() ?? openOwnSigner(host, home)))
    return {
      fellows,
      epsilon,
      delta: deltaOf(options.delta),
      per: choiceOf('per', options.per ?? 'site', ['site', 'example'] as const),
      needsWholePlan: options['whole-plan'],
      isPrivate: options.private,
      random: systemRandom,
      // The program reads each answer to its end before it calls again.
      reusesMemory: true,
      signer,
      store: account === undefined ? undefined : fileStore(account),
      lock: accountLock(account),
    }
  })
}

async function openOwnSigner(
  host: GuardHost,
  home: string | undefined,
): Promise<StatementSigner & AsyncDisposable> {
  const logger = sharingHome(await host.stderrLogger())
  const agent = await host.createAgent(
    { name: 'guard', logger, ...(home && { home }) },
    { isLocal: true },
  )
  return {
    publicKey: publicKeyOf(agent.id),
    sign: agent.security.sign,
    [Symbol.asyncDispose]: () => agent[Symbol.asyncDispose](),
  }
}

function accountLock(folder: string | undefined): (() => Disposable) | undefined {
  if (folder === undefined) return undefined
  const inUse = (cause: unknown) =>
    new CliError('CLI_HOME', 'another process holds the privacy account', { cause })
  return () => lockBeside(join(folder, 'privacy-account'), inUse, accountWaitMs)
}

/** The account may lie in the home of the worker's agent. The guard only signs with that identity, and needs no mail. */
function sharingHome(logger: Logger): Logger {
  return {
    child: (fields) => sharingHome(logger.child(fields)),
    log: (level, event, fields) => {
      if (event !== 'mailbox-failed') logger.log(level, event, fields)
    },
  }
}

function fellowOf(text: string): AgentId {
  const agent = parseAgentId(text)
  if (agent.ok) return agent.value
  throw usageError(`the fellow ${JSON.stringify(text.slice(0, 80))} is not an agent id`)
}
