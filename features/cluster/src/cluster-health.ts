// What an operator should know of a cluster whose members keep it themselves. Pure.

import type { HealthLine } from '@myelin/feature'
import { quorumFor, removedText, supersededText } from './cluster-members.ts'
import type { CoreStatus } from './cluster-status.ts'
import { electionMs, lagEntriesMax } from './limits.ts'
import type { Attendance } from './roll-call.ts'

export interface ClusterView extends Attendance {
  readonly id: string
  readonly status: CoreStatus
  readonly supersededBy: string | undefined
}

const seeStatus = 'myelin cluster status'

export function clusterHealth(view: ClusterView): readonly HealthLine[] {
  const { id, status, supersededBy, isRemoved } = view
  const { failure, isRecovering, members, tolerates } = status
  if (supersededBy !== undefined) {
    const { says, mend } = supersededText(supersededBy)
    return [{ check: 'quorum', state: 'fault', says, mend }]
  }
  if (isRemoved) return [{ check: 'members', state: 'warning', ...removedText }]
  if (failure !== undefined) {
    const mend = 'free or repair the disk of the home, and restart the agent'
    return [{ check: 'store', state: 'fault', says: failure, mend }]
  }
  if (view.stuckPair !== undefined) {
    const { lost, whole } = view.stuckPair
    const at = (member: string) => (member === id ? 'here' : `at ${member}`)
    const says = `nothing is decided: the log ${at(lost)} was damaged or restored, and one of two voters cannot catch up`
    const mend = `${at(whole)}, run "myelin cluster recover --yes"; then ${at(lost)} "myelin cluster leave --force" and "myelin cluster join --from ${whole}"; then ${at(whole)} "myelin cluster add ${lost}"`
    return [{ check: 'quorum', state: 'fault', says, mend, figures: { voters: 2, reachable: 1 } }]
  }
  const lines: HealthLine[] = []
  if (isRecovering) {
    const says = 'its log was damaged or restored, so it does not count until it has caught up'
    const mend = 'start a majority of the other members'
    lines.push({ check: 'restored', state: 'warning', says, mend })
  }
  if (![...members.voters, ...members.outgoing, ...members.learners].includes(id)) {
    if (isRecovering) return lines
    const says = 'this agent waits until a cluster adds it'
    const mend = `at a member, run: myelin cluster add ${id}`
    return [{ check: 'members', state: view.isStarting ? 'ok' : 'warning', says, mend }]
  }
  lines.push(quorumLine(view), membersLine(view), lagLine(view))
  return tolerates === 'lies' ? [...lines, liarsLine(status)] : lines
}

/** Raft elects its leader with a majority. PBFT names one from its view, whether or not any other member runs. */
export function isLeaderBacked(status: CoreStatus, attendance: Attendance): boolean {
  const { tolerates, members, leader = '' } = status
  if (tolerates === 'crashes') return true
  const reachable = reachableVoters(status, attendance)
  return (
    reachable.includes(leader) && reachable.length >= quorumFor(tolerates, members.voters.length)
  )
}

function reachableVoters(
  { members, tolerates }: CoreStatus,
  { unreachable, unheard }: Attendance,
): readonly string[] {
  const missing = tolerates === 'lies' ? [...unreachable, ...unheard] : unreachable
  return members.voters.filter((one) => !missing.includes(one))
}

function quorumLine(view: ClusterView): HealthLine {
  const { status, leaderlessMs, isStarting } = view
  const { members, tolerates, leader } = status
  const voters = members.voters.length
  const reachable = reachableVoters(status, view).length
  const line = { check: 'quorum', figures: { voters, reachable } }
  const needed = quorumFor(tolerates, voters)
  const isLed = leader !== undefined
  if (tolerates === 'lies' ? reachable >= needed : isLed)
    return { ...line, state: 'ok', says: `${reachable} of ${voters} voters can be reached` }
  if (isStarting) return { ...line, state: 'ok', says: 'the members are finding each other' }
  const mend = `start the missing members, which "${seeStatus}" shows; if they are lost for good, read "myelin help cluster recover"`
  if (reachable >= needed && leaderlessMs < electionMs)
    return { ...line, state: 'warning', says: 'there is no leader at the moment', mend: seeStatus }
  const why =
    reachable < needed
      ? `${reachable} of ${voters} voters can be reached, and it takes ${needed}`
      : 'there is no leader'
  return { ...line, state: 'fault', says: `nothing is decided: ${why}`, mend }
}

function membersLine({ unreachable, heirs, foreign, isStarting }: ClusterView): HealthLine {
  const check = 'members'
  if (heirs.length > 0) {
    const says = `${heirs.join(', ')} says that it has recovered the cluster as a new one`
    return { check, state: 'warning', says, mend: 'ask its owner' }
  }
  if (foreign.length > 0) {
    const says = `in another cluster: ${foreign.join(', ')}`
    const mend = 'where the wrong one runs, run "myelin cluster leave" and "myelin cluster join"'
    return { check, state: 'warning', says, mend }
  }
  if (unreachable.length === 0 || isStarting)
    return { check, state: 'ok', says: 'no member is missing' }
  const mend = 'start it; if it is lost for good, remove it with "myelin cluster remove"'
  return { check, state: 'warning', says: `cannot be reached: ${unreachable.join(', ')}`, mend }
}

/** A leader answers for the members that it hears, too. */
function lagLine({
  status: { matches, committed },
  unreachable,
  lag,
  id,
}: ClusterView): HealthLine {
  let worst = { member: id, lag }
  // The leader knows nothing yet of one whose match is 0.
  for (const [member, match] of matches)
    if (match > 0 && !unreachable.includes(member) && committed - match > worst.lag)
      worst = { member, lag: committed - match }
  const line = { check: 'lag', figures: { lag_entries: worst.lag } }
  if (worst.lag <= lagEntriesMax) return { ...line, state: 'ok', says: 'no member is far behind' }
  const says = `${worst.member === id ? 'this agent' : worst.member} lacks ${worst.lag} entries`
  const mend = 'it catches up by itself; if the number grows, check its disk and its network'
  return { ...line, state: 'warning', says, mend }
}

function liarsLine({ liars }: CoreStatus): HealthLine {
  const line = { check: 'liars', figures: { liars: liars.length } }
  if (liars.length === 0) return { ...line, state: 'ok', says: 'no member was caught lying' }
  const mend = `at more members than may lie, run: myelin cluster add AGENT --replace ${liars[0]}`
  return { ...line, state: 'warning', says: `has contradicted itself: ${liars.join(', ')}`, mend }
}
