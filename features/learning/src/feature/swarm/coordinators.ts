// Several coordinators of one training. They form a cluster, in which one leads and the others stand
// by. The first one founds it, prints a token for each of the others, and adds them as they come.

import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import { type OptionSpecs, usageError } from '@myelin/command'
import type { PeerInfo } from '@myelin/fabric'
import type { TrainingAgent } from '../host.ts'
import type { CoordinatorLine } from './events.ts'
import { wholeNumber } from './training-options.ts'

export const standbyOptions = {
  standbys: {
    kind: 'text',
    value: 'N',
    describes:
      'Number of further coordinators, which take over if this one fails. Prints a token for each.',
  },
  join: {
    kind: 'text',
    value: 'TOKEN',
    describes:
      'Stand by for the coordinator that has printed this token; - reads it from the standard input.',
  },
} as const satisfies OptionSpecs

/** A cluster of more members gains nothing here: two of five may fail. */
const standbysMax = 4
/** How often the first coordinator looks for others that have come. */
const lookMs = 250
/** How long a coordinator stays after the training, so that the others learn the outcome. */
const farewellMs = 3_000

interface StandbyOptions {
  readonly standbys: string | undefined
  readonly join: string | undefined
  readonly discovery: string | undefined
}

export interface CoordinatorsParts {
  readonly agent: TrainingAgent
  readonly options: StandbyOptions
  /** What `standbysOf` returns. */
  readonly standbys: number
  readonly say: (line: CoordinatorLine) => void
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

export interface Coordinators {
  /** Waits until the others know how the training ended. */
  takeLeave(): Promise<void>
}

/** The number of other coordinators for which this one makes tokens. */
export function standbysOf({ standbys, join, discovery }: StandbyOptions): number {
  const count = wholeNumber('standbys', standbys, 1, standbysMax) ?? 0
  if (count > 0 && join !== undefined)
    throw usageError('give --standbys to the first coordinator and --join to the others')
  // In a mesh, coordinators have a role that is too small for a cluster.
  if ((count > 0 || join !== undefined) && discovery !== undefined)
    throw usageError('coordinators that stand by need tokens; leave out --discovery')
  return count
}

/** Resolves when this agent is in the cluster of the coordinators; to undefined if it is alone. */
export async function joinCoordinators(
  parts: CoordinatorsParts,
): Promise<Coordinators | undefined> {
  const { agent, options, standbys, say, clock, signal } = parts
  const { cluster } = agent
  if (standbys === 0 && options.join === undefined && !cluster.isMember) return undefined
  if (!cluster.isMember && options.join !== undefined) {
    const token = options.join === '-' ? await readInput() : options.join
    await agent.join(token, { roles: ['member'], signal })
    await cluster.start([])
  } else if (!cluster.isMember) {
    await cluster.start([agent.id])
    for (let i = 0; i < standbys; i += 1) {
      const token = await agent.invite({ roles: ['member'], isSwarm: true })
      say({ event: 'standby-token', token })
    }
  }
  const ended = new AbortController()
  if (standbys > 0) void addStandbys({ ...parts, signal: AbortSignal.any([signal, ended.signal]) })
  return {
    takeLeave: async () => {
      ended.abort()
      await sleep(clock, farewellMs, signal).catch(() => {})
    },
  }
}

/** Workers have another role, so every connected member is a coordinator. */
async function addStandbys({
  agent,
  say,
  clock,
  logger,
  signal,
}: CoordinatorsParts): Promise<void> {
  while (!signal.aborted) {
    try {
      const { voters } = (await agent.cluster.status()).members
      const isNew = ({ agent: id, roles }: PeerInfo) =>
        roles.includes('member') && !voters.includes(id)
      for (const { agent: node } of agent.peers().filter(isNew)) {
        await agent.cluster.change([{ kind: 'voter', node }])
        say({ event: 'standby', agent: node })
      }
    } catch (error) {
      logger.log('debug', 'standby-delayed', { reason: describeError(error) })
    }
    await sleep(clock, lookMs, signal).catch(() => {})
  }
}

async function readInput(): Promise<string> {
  const { text } = await import('node:stream/consumers')
  return await text(process.stdin)
}
