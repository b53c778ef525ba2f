// Asks for a change of members until it is made. A leader drops a change while another one is under
// way (Ongaro 2014, §4.1), and a change can get lost like any proposal.

import { type Clock, sleep } from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import {
  changeMembership,
  isJoint,
  type MemberChange,
  type MembersChange,
  type Membership,
} from '../raft/membership.ts'
import type { Ready } from '../raft/outbox.ts'
import type { RaftNode } from '../raft/raft-node.ts'
import { noQuorum } from './decision.ts'
import type { Driver } from './driver.ts'
import { lateness } from './requests.ts'
import { type Screening, screenContents } from './screening.ts'

export interface ChangeOptions extends Partial<Pick<MembersChange, 'transition'>> {
  /** Runs before each attempt. It throws to give up, and returns false if no change is needed. */
  isWanted?(members: Membership): boolean
}

interface ChangingParts extends Screening {
  readonly node: RaftNode
  readonly driver: Driver<Ready>
  readonly clock: Clock
}

/** Ticks after which a change that has not shown up in the log is proposed again. */
const repeatTicks = 5

export async function changeMembers(
  changes: readonly MemberChange[],
  { transition = 'auto', isWanted = () => true }: ChangeOptions,
  parts: ChangingParts,
): Promise<Membership> {
  const { node, driver, clock } = parts
  const change = { changes, transition }
  let seen = node.members
  let sinceMs = clock.monotonicMs()
  const endMs = sinceMs + driver.timeoutMs
  for (let ticks = 0, dueTick = 0; ; ticks += 1) {
    const { members } = node
    if (isMade(changes, members) || !isWanted(members)) return members
    if (driver.stopped !== undefined) throw driver.stopped
    // Another change was made, so it is this one's turn.
    if (members !== seen) dueTick = ticks
    seen = members
    const isBusy = isJoint(members) || hasChangeInLog(node)
    if (node.leader !== undefined) sinceMs = Math.max(sinceMs, driver.transferMs)
    if (clock.monotonicMs() > endMs && driver.waitLeftMs(sinceMs) <= 0) {
      const isOther = isBusy && node.leader !== undefined
      throw noQuorum(isOther ? 'a change of members is still under way' : lateness(node))
    }
    if (!isBusy && ticks >= dueTick) {
      if (!changeMembership(members, change).ok) throw noVoter()
      dueTick = ticks + repeatTicks
      const contents = screenContents([{ kind: 'members', change }], node.id, parts)
      if (contents.length > 0) node.propose(contents)
      driver.pump()
    }
    await sleep(clock, driver.tickMs)
  }
}

function isMade(changes: readonly MemberChange[], members: Membership): boolean {
  const { voters, learners } = members
  // Of several changes to one node, the last counts.
  const wanted = new Map(
    changes.flatMap(({ kind, node }) => (kind === 'update' ? [] : [[node, kind]])),
  )
  const kindOf = (node: string) =>
    voters.includes(node) ? 'voter' : learners.includes(node) ? 'learner' : 'remove'
  return !isJoint(members) && [...wanted].every(([node, kind]) => kindOf(node) === kind)
}

function hasChangeInLog({ log }: RaftNode): boolean {
  const entries = log.slice(Math.max(log.applied + 1, log.firstIndex), log.last.index)
  return entries.some(({ content }) => content.kind === 'members')
}

function noVoter(): ConsensusError {
  const message = 'nothing has changed, because no voter would be left'
  return new ConsensusError('CONSENSUS_REFUSED', message, { kind: 'usage' })
}
