// What a Raft replica checks while it still knows the sender. The log names no authors, so a command
// is screened before it gets there: by its own member, by one that passes it on, and by the leader.

import { entryBytesMax, firstTermMax, termStepMax } from '../limits.ts'
import { changeMembership, type Membership, type NodeId, nodesOf } from '../raft/membership.ts'
import type { EntryContent, Message } from '../raft/messages.ts'
import type { RaftNode } from '../raft/raft-node.ts'
import type { RememberedResults } from './results.ts'

export interface Screening {
  readonly node: Pick<RaftNode, 'term' | 'members' | 'role' | 'log'>
  readonly machine: RememberedResults
  readonly mayBecome?: ((members: Membership) => boolean) | undefined
}

/**
 * Returns the message as the node may take it, or undefined. The leader drops the commands that a
 * follower has passed on in the name of a third member, which repeats them when it knows the leader.
 */
export function screenMessage(
  message: Message,
  snapshot: Uint8Array | undefined,
  screening: Screening,
): Message | undefined {
  const { node, machine } = screening
  const isNew = node.members.voters.length === 0
  if (message.term > (isNew ? firstTermMax : node.term + termStepMax)) return undefined
  if (message.kind === 'snapshot')
    return snapshot !== undefined && machine.isSnapshot(snapshot) ? message : undefined
  if (message.kind !== 'propose') return message
  const screened = screenContents(message.contents, message.from, screening)
  const contents = resolveContents(screened, screening)
  return contents.length === 0 ? undefined : { ...message, contents }
}

/** Returns what may enter the log. */
export function screenContents(
  contents: readonly EntryContent[],
  author: NodeId,
  { node, machine, mayBecome }: Screening,
): readonly EntryContent[] {
  const sender = { ...senderOf(author, node.members), isForLog: node.role === 'leader' }
  return contents.flatMap((content): EntryContent[] => {
    if (content.kind === 'members' && node.role === 'leader') {
      const after = changeMembership(node.members, content.change)
      if (after.ok && mayBecome?.(after.value) === false) return []
    }
    if (content.kind !== 'data') return [content]
    const data = machine.screen(content.data, sender)
    // No member could read a longer entry, and the machine may have added to it.
    return data === undefined || data.length > entryBytesMax ? [] : [{ kind: 'data', data }]
  })
}

/**
 * Returns the contents as the leader appends them. Call it right before that, because the result
 * depends on all entries of the log, also on those that are not applied yet.
 */
export function resolveContents(
  contents: readonly EntryContent[],
  { node: { role, log }, machine }: Screening,
): readonly EntryContent[] {
  const isOpen = (one: EntryContent) => one.kind === 'data' && machine.needsLookahead(one.data)
  // The machine may still lack the snapshot with which the log begins.
  if (role !== 'leader' || log.applied + 1 < log.firstIndex || !contents.some(isOpen))
    return contents
  const ahead = machine.lookahead()
  for (const { index, content } of log.slice(log.applied + 1, log.last.index))
    if (content.kind === 'data') ahead.apply(content.data, index)
  return contents.map((content, i) => {
    if (content.kind !== 'data') return content
    const data = isOpen(content) ? ahead.resolve(content.data) : content.data
    ahead.apply(data, log.last.index + 1 + i)
    return { kind: 'data', data }
  })
}

function senderOf(author: NodeId, members: Membership) {
  return { author, members: nodesOf(members), voters: members.voters }
}
