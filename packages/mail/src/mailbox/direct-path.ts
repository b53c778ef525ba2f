// Carries mail in a session with its recipient, as a request whose answer is the signed receipts.
// The session proves both agents, so the mails need no signature.

import type { Clock } from '@myelin/base'
import type { Link } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Session } from '@myelin/session'
import { mailTypeName } from '@myelin/wire'
import { mailBatchBytesMax, mailDirectWaitMs } from './limits.ts'
import { encodeMailBatch } from './mail-codec.ts'
import type { MailBatch, MailPath, PathState } from './ports.ts'

export interface DirectPathParts {
  readonly clock: Clock
  /** The session that new messages take. */
  link(agent: AgentId): Link | undefined
  /** Whether an address of the agent is known. */
  hasAddress(agent: AgentId): boolean
  /** Whether this agent has an address at which others can call it. */
  isListening?(): boolean
  /** Keeps the agent connected until disposed. */
  keep(agent: AgentId): Disposable
  /** The trace contexts of a batch, by the index of their mail. */
  tracesOf?(mails: MailBatch['mails']): ReadonlyMap<number, string> | undefined
}

const open: PathState = { isOpen: true, reason: 'a session is open' }

export function directPath(parts: DirectPathParts): MailPath {
  /** Agents for which there is mail: since when, and what keeps them connected. */
  const needed = new Map<AgentId, { readonly sinceMs: number; kept?: Disposable }>()
  /** The address may become known later. */
  const keepIfKnown = (agent: AgentId) => {
    const need = needed.get(agent)
    if (need !== undefined && parts.hasAddress(agent)) need.kept ??= parts.keep(agent)
  }
  return {
    name: 'direct',
    reaches(agent) {
      if (parts.link(agent) !== undefined) return open
      if (!parts.hasAddress(agent)) return { isOpen: false, reason: 'no address is known' }
      keepIfKnown(agent)
      const nowMs = parts.clock.monotonicMs()
      const isOpening = nowMs - (needed.get(agent)?.sinceMs ?? nowMs) < mailDirectWaitMs
      return {
        isOpen: false,
        isOpening,
        reason: 'no session is open; the agent is trying to connect',
      }
    },
    mayOpen: (agent) => parts.hasAddress(agent) || parts.isListening?.() !== false,
    ...sessionCarriage(parts.link, parts.tracesOf),
    need(agent) {
      const need = { sinceMs: parts.clock.monotonicMs() }
      needed.set(agent, need)
      keepIfKnown(agent)
      return {
        [Symbol.dispose]: () => {
          needed.get(agent)?.kept?.[Symbol.dispose]()
          needed.delete(agent)
        },
      }
    },
  }
}

/** How mail travels in the session that `linkOf` returns. */
export function sessionCarriage(
  linkOf: DirectPathParts['link'],
  tracesOf?: DirectPathParts['tracesOf'],
): Pick<MailPath, 'batchBytesMax' | 'hasRoom' | 'carry'> {
  return {
    batchBytesMax: (agent) => linkOf(agent)?.session.peerMessageBytesMax || undefined,
    hasRoom: (agent) => isUnderused(linkOf(agent)?.session),
    async carry(batch: MailBatch, signal: AbortSignal) {
      const link = linkOf(batch.to)
      if (link === undefined) throw new Error('the session has ended')
      const priority = batch.mails[0]?.priority
      // A single mail may be compressed like any message. Several may put a secret beside text that
      // another agent has chosen.
      const isJoined = batch.mails.length > 1
      const options = { signal, priority, isJoined, traces: tracesOf?.(batch.mails) }
      const answer = await link.session.request(mailTypeName, encodeMailBatch(batch), options)
      const receipts = answer.payload.slice()
      answer.release()
      return receipts
    },
  }
}

/** Whether a session leaves the local network, and has little left to send. */
export function isUnderused(session: Session | undefined): boolean {
  if (session === undefined || session.outageMs === 0) return false
  return session.stats.queuedBytes < 2 * mailBatchBytesMax
}
