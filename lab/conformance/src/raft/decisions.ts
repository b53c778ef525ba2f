// The scripts without a cluster: what a majority decides, and how the members change.

import {
  type ChangeFault,
  changeSimply,
  committedIndex,
  enterJoint,
  leaveJoint,
  type MemberChange,
  type Membership,
  nodesOf,
  noMembers,
  voteOutcome,
} from '@myelin/consensus'
import type { Command } from './script.ts'

const votes: Readonly<Record<string, boolean>> = { y: true, n: false }

/** Returns the last line that a command about a quorum should have. */
export function decide({ name, named }: Command): string {
  const voters = named.get('cfg') ?? []
  const joint = named.get('cfgj') ?? []
  const outgoing = joint[0] === 'zero' ? [] : joint
  // Values belong to the voters in the order in which these are named for the first time.
  const values = named.get(name === 'vote' ? 'votes' : 'idx') ?? []
  const valueBy = new Map([...new Set([...voters, ...outgoing])].map((id, i) => [id, values[i]]))
  const known = (id: string) => {
    const value = valueBy.get(id)
    return value === '_' ? undefined : value
  }
  const members = { voters, outgoing }
  if (name === 'vote') {
    const outcome = voteOutcome(members, (id) => votes[known(id) ?? ''])
    return { won: 'VoteWon', lost: 'VoteLost', pending: 'VotePending' }[outcome]
  }
  const index = committedIndex(members, (id) => Number(known(id) ?? 0))
  return Number.isFinite(index) ? `${index}` : '∞'
}

const faultTexts: Record<ChangeFault, string> = {
  members_joint_already: 'config is already joint',
  members_not_joint: "can't leave a non-joint config",
  members_joint: "can't apply simple config change in joint config",
  members_no_voter: 'removed all voters',
  members_too_many: 'more than one voter changed without entering joint config',
}

/** The members of one file, whose commands build on each other. */
export class MemberScript {
  #members: Membership = noMembers

  /** Returns the members, and who among them only learns; or the fault. */
  run({ name, named, input }: Command): readonly string[] {
    const changes = parseChanges(input.join(' '))
    const before = this.#members
    const isAutomatic = named.get('autoleave')?.[0] === 'true'
    const changed =
      name === 'simple'
        ? changeSimply(before, changes)
        : name === 'leave-joint'
          ? leaveJoint(before)
          : enterJoint(before, changes, { isAutomatic })
    if (!changed.ok) {
      const isEmpty = name === 'enter-joint' && before.voters.length === 0
      return [isEmpty ? "can't make a zero-voter config joint" : faultTexts[changed.fault]]
    }
    this.#members = changed.value
    const { learners } = changed.value
    return [
      describeMembers(changed.value),
      ...nodesOf(changed.value).map((id) => `${id}:${learners.includes(id) ? ' learner' : ''}`),
    ]
  }
}

/** The published progress of a node, without what the leader knows about its log. */
export function withoutProgress(line: string): string {
  return line.replace(/^(\d+:) State\w+ match=\d+ next=\d+/, '$1')
}

const changeKinds: Readonly<Record<string, MemberChange['kind']>> = {
  v: 'voter',
  l: 'learner',
  r: 'remove',
  u: 'update',
}

export function parseChanges(text: string): readonly MemberChange[] {
  // In etcd the number 0 stands for no node, and a change of it is ignored. Myelin's ids are texts.
  return [...text.matchAll(/([vlru])([1-9]\d*)/g)].map(([, letter = '', node = '']) => ({
    kind: changeKinds[letter] as MemberChange['kind'],
    node,
  }))
}

export function describeChanges(changes: readonly MemberChange[]): string {
  return changes.map(({ kind, node }) => `${kind[0]}${node}`).join(' ')
}

function describeMembers(members: Membership): string {
  const { voters, outgoing, learners, learnersNext, isAutomatic } = members
  const list = (nodes: readonly string[]) => `(${nodes.join(' ')})`
  return [
    `voters=${list(voters)}${outgoing.length > 0 ? `&&${list(outgoing)}` : ''}`,
    ...(learners.length > 0 ? [`learners=${list(learners)}`] : []),
    ...(learnersNext.length > 0 ? [`learners_next=${list(learnersNext)}`] : []),
    ...(isAutomatic ? ['autoleave'] : []),
  ].join(' ')
}
