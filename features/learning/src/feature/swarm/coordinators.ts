// Several coordinators of one training. They form a cluster, in which one leads and the others stand
// by. The first one founds it, prints a token for each of the others, and adds them as they come.

import { describeError, type Logger, sleep } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { CliError, type OptionSpecs, usageError } from '@myelin/command'
import type { PeerInfo } from '@myelin/fabric'
import type { TrainingCluster } from '../../standby/training-cluster.ts'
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
  readonly discovery?: string | undefined
}

/** The place of one coordinator among several. */
export interface StandbyRole {
  /** The number of others for which this one makes tokens. It is 0 for those others. */
  readonly standbys: number
  /** Gives the token with which it joins the first one. */
  readonly token?: () => Promise<string>
  /** Whether the training is new, so that a cluster of the agent would be that of something else. */
  readonly isNew?: boolean
}

interface CoordinatorsParts {
  readonly agent: TrainingAgent
  readonly say: (line: CoordinatorLine) => void
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** Undefined for a coordinator that is alone. */
export function standbyRoleOf({
  standbys,
  join,
  discovery,
}: StandbyOptions): StandbyRole | undefined {
  const count = wholeNumber('standbys', standbys, 1, standbysMax) ?? 0
  if (count === 0 && join === undefined) return undefined
  if (count > 0 && join !== undefined)
    throw usageError('give --standbys to the first coordinator and --join to the others')
  // In a mesh, coordinators have a role that is too small for a cluster.
  if (discovery !== undefined)
    throw usageError('coordinators that stand by need tokens; leave out --discovery')
  if (join === undefined) return { standbys: count }
  return { standbys: 0, token: join === '-' ? readInput : async () => join }
}

/** Runs a training, with the cluster of its coordinators if it has a `role` among several. */
export async function withStandbys<Outcome>(
  role: StandbyRole | undefined,
  parts: CoordinatorsParts,
  train: (cluster: TrainingCluster | undefined) => Promise<Outcome>,
): Promise<Outcome> {
  if (role === undefined) return await train(undefined)
  const { agent, signal } = parts
  if (!agent.cluster.isMember) await enterCluster(role, parts)
  else if (role.isNew)
    throw new CliError(
      'CLI_HOME',
      'the agent of this folder is in a cluster already; name another folder with --home',
    )
  const ended = new AbortController()
  if (role.standbys > 0)
    void addStandbys({ ...parts, signal: AbortSignal.any([signal, ended.signal]) })
  try {
    return await train(agent.cluster)
  } finally {
    ended.abort()
    await sleep(clock, farewellMs, signal).catch(() => {})
  }
}

async function enterCluster(
  { standbys, token }: StandbyRole,
  { agent, say, signal }: CoordinatorsParts,
): Promise<void> {
  if (standbys === 0) {
    if (token === undefined)
      throw usageError('this coordinator has yet to join the first one; give --join TOKEN')
    await agent.join(await token(), { roles: ['member'], signal })
  }
  await agent.cluster.start(standbys === 0 ? [] : [agent.id])
  for (let i = 0; i < standbys; i += 1)
    say({ event: 'standby-token', token: await agent.invite({ roles: ['member'], isSwarm: true }) })
}

/** Workers have another role, so every connected member is a coordinator. */
async function addStandbys({ agent, say, logger, signal }: CoordinatorsParts): Promise<void> {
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
