// A beacon is a participant whose training is a round of its own. It sends the weighted mean of its phones with the sum of their
// examples, so the coordinator's mean is that of all phones. Phones are in reach only briefly, so each able one gets the
// weights as soon as it reports.

import { err, ok } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { checkOptionsStrictly, demand } from '../errors.ts'
import type { RobustRule } from '../robust/rules.ts'
import { demandDefences } from '../rounds/defences.ts'
import { FederatedRound } from '../sessions/federated-round.ts'
import { Channel, roleRules, type SessionAgent } from './channel.ts'
import type { GatheredResult } from './coordinator.ts'
import { beaconShare, roundMsMax, taskShareMin } from './limits.ts'
import { type GatheringOptions, Members, updateBounds } from './members.ts'
import { isDownward } from './messages.ts'
import { Participant, type ParticipantOptions, resultOf, type Work } from './participant.ts'

/** Options of `runBeacon`. */
export interface RunBeaconOptions extends ParticipantOptions, GatheringOptions {
  /** The beacon sends no mean of fewer updates. The default is 1. */
  readonly minParticipants?: number
  /** The most examples that one phone may claim. */
  readonly examplesMax?: number
  /** The highest root mean square that the weights of an update may have. */
  readonly rmsMax?: number
  /** How updates are combined, if not by their mean. Each then counts the same. */
  readonly rule?: RobustRule | undefined
}

const runBeaconRules: OptionRules<RunBeaconOptions> = {
  ...roleRules,
  admits: is.callback,
  minParticipants: is.number,
  examplesMax: is.number,
  rmsMax: is.number,
  rule: is.text,
  device: is.callback,
}

/**
 * Speaks in a session for the devices and beacons that join this agent, and passes the result on to them. Throws
 * `LEARNING_SWARM_FAILED` if the session fails, refuses the beacon or stays silent.
 */
export async function runBeacon(
  agent: SessionAgent,
  options: RunBeaconOptions,
): Promise<GatheredResult> {
  checkOptionsStrictly('runBeacon', options, runBeaconRules)
  using channel = new Channel(agent, options)
  const members = new Members(channel, options)
  const participant = new Participant(channel, options, gathering(channel, members, options))
  await members.load()
  channel.listen((from, message) => {
    if (!isDownward(message)) return members.take(from, message)
    participant.take(from, message)
    if (message.kind === 'notice' && message.reason !== 'update_repeated')
      members.notifyAll({ ...message, reason: 'beacon_left_out' })
    return undefined
  })
  const end = await participant.run()
  const { status, rounds, roundMs, weights, failure } = end
  const untold = await members.farewell({
    status,
    rounds,
    roundMs,
    weights,
    ...(failure !== undefined && { failure }),
  })
  return { ...resultOf(end), untold }
}

function gathering(channel: Channel, members: Members, options: RunBeaconOptions): Work {
  const { minParticipants = 1, rule } = options
  const isCount = Number.isSafeInteger(minParticipants) && minParticipants >= 1
  demand(isCount, 'LEARNING_OPTION_INVALID', 'minParticipants must be a whole number from 1')
  demandDefences('devices', { workers: minParticipants, rule })
  const bounds = { ...updateBounds(options), minParticipants, rule }
  const { clock } = channel
  return async (weights, task, signal) => {
    const { round, roundMs, withinMs, untilMs } = task
    const seemsLeftMs = Math.max(untilMs - clock.wallMs(), taskShareMin * withinMs)
    const leftMs = Math.min(seemsLeftMs, withinMs, roundMsMax)
    const terms = { round, weights, deadlineMs: clock.monotonicMs() + beaconShare * leftMs }
    const openRound = new FederatedRound({ ...terms, ...bounds, participants: [] })
    const attempt = members.call({ ...terms, roundMs, limits: task, openRound })
    const { counted, busy } = attempt
    const areAll = () =>
      counted.length >= minParticipants && busy.size === 0 && members.haveReported(attempt)
    await channel.until(areAll, terms.deadlineMs, signal)
    const mean = openRound.result()
    members.close(attempt, mean !== undefined)
    if (mean === undefined) return err('participants_too_few')
    const { examples } = mean
    const participants = counted
    channel.report({ kind: 'round', round, participants, examples, weights: mean.weights.slice() })
    return ok(mean)
  }
}
