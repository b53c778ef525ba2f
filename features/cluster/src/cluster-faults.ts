// Why a call to a cluster has failed. A replica knows only that nothing was decided, and the roll call
// knows who is missing. Pure.

import { ConsensusError } from '@myelin/consensus'
import { NodeError } from '@myelin/feature'
import { allMembers, quorumFor } from './cluster-members.ts'
import type { CoreStatus } from './cluster-status.ts'
import type { Attendance } from './roll-call.ts'

export interface FaultView extends Attendance {
  readonly id: string
  readonly status: CoreStatus
}

/** Returns the error with its cause. `effect` names what may have happened all the same. */
export function explained(error: unknown, view: FaultView, effect?: string): unknown {
  if (!(error instanceof ConsensusError)) return error
  const { code, kind, message } = error
  if (code !== 'CONSENSUS_NO_QUORUM' && code !== 'CONSENSUS_CLOSED') return error
  const cause = code === 'CONSENSUS_CLOSED' ? message : causeOf(view, message)
  return new ConsensusError(code, `${cause}${doubtOf(effect)}`, { kind, cause: error.cause })
}

/** For a call that was in progress when its agent was removed. */
export function withDoubt({ message, kind }: NodeError, effect: string | undefined): NodeError {
  return new NodeError('NODE_CLUSTER', `${message}${doubtOf(effect)}`, { kind })
}

function doubtOf(effect: string | undefined): string {
  return effect === undefined ? '' : `; ${effect} may still take effect`
}

function causeOf(view: FaultView, guess: string): string {
  const { id, status, unreachable, foreign, stopped, recovering } = view
  const { members, tolerates, leader, isRecovering } = status
  if (!isRecovering && !(allMembers(status) as readonly string[]).includes(id))
    return `this agent waits until a cluster adds it; at a member, run: myelin cluster add ${id}`
  const whyNot = (one: string) => {
    if (foreign.includes(one)) return 'is in another cluster'
    if (stopped.includes(one)) return 'has stopped (see its log)'
    if (one === id ? isRecovering : recovering.includes(one)) return 'has lost its log'
    return unreachable.includes(one) ? 'does not answer' : undefined
  }
  for (const voters of [members.voters, members.outgoing]) {
    const missing = voters.filter((one) => whyNot(one) !== undefined)
    const needed = quorumFor(tolerates, voters.length)
    if (missing.length === 0 || voters.length - missing.length >= needed) continue
    const lack = tolerates === 'lies' ? 'too few members' : 'no majority of the cluster'
    const reasons = missing.map((one) => `${one} ${whyNot(one)}`).join(', ')
    return `${lack} can be reached: it takes ${needed} of ${voters.length} voters, and ${reasons}`
  }
  if (isRecovering) return 'the log of this agent was damaged or restored, and it has not caught up'
  if (!/^(?:no majority|too few)/.test(guess)) return guess
  const lack = leader === undefined ? 'have no leader at the moment' : 'have not decided in time'
  return `the members ${lack}; see "myelin cluster status", and try again`
}
