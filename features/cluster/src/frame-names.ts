// What a large message has in common with its repetition, so that a lane carries it once. Pure.

import { hexEncode } from '@myelin/base'
import { type Message, type PbftMessage, proposalGroupBytesMax } from '@myelin/consensus'
import type { Carriage } from './frame-lanes.ts'

export function raftName(message: Message): string | undefined {
  if (message.kind === 'snapshot') return message.kind
  if (message.kind === 'append')
    return `${message.term} ${message.before.index} ${message.entries.length}`
  const [first] = message.kind === 'propose' ? message.contents : []
  // A proposal begins with its id, and a large one is alone in its message.
  const isLarge = first?.kind === 'data' && first.data.length > proposalGroupBytesMax
  return isLarge ? hexEncode(first.data.subarray(0, 16)) : undefined
}

export function pbftCarriage(message: PbftMessage): Carriage {
  const { kind } = message
  if (kind === 'view-change') return { name: `${kind} ${message.change.view}`, isPeriodic: true }
  if (kind === 'new-view') return { name: `${kind} ${message.newView.view}`, isPeriodic: true }
  const name = pbftName(message)
  return { name, isProposal: name !== undefined, isRepeated: kind !== 'state' }
}

function pbftName(message: PbftMessage): string | undefined {
  const { kind } = message
  if (kind === 'request') return `${message.request.client} ${message.request.number}`
  if (kind === 'propose') return `${kind} ${message.view} ${message.sequence}`
  if (kind === 'executed' || kind === 'batch') return `${kind} ${message.sequence}`
  return kind === 'state' ? `${kind} ${message.sequence}` : undefined
}
