// The mailbox at the control endpoint: received mail, dead letters, and the path that mail takes.

import { base64urlEncode, type Clock, hexEncode, withDeadline } from '@myelin/base'
import type {
  DeadLetter,
  InboxMail,
  MailOptions,
  PathExplanation,
  WantedReceipt,
} from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { withoutTextMark } from '@myelin/wire/values'
import type { NodeAgent } from '../agent/node-agent.ts'
import { awaitTarget, targetOf } from './control-targets.ts'
import { knownName } from './known-name.ts'
import { controlMailsMax } from './limits.ts'
import { holeTo, type PeerHole, type PeerWay, waysTo } from './peer-ways.ts'

/** How a message is sent as mail. */
export interface ControlMailOptions
  extends Pick<MailOptions, 'priority' | 'path' | 'ttlMs' | 'idempotencyKey'> {
  readonly receipt?: WantedReceipt
}

export interface ControlMail {
  /** The position in the inbox. */
  readonly cursor: number
  readonly id: string
  readonly from: AgentId
  /** The name in the trust store, or the agent's own. */
  readonly name: string
  readonly type: string
  readonly priority: string
  readonly createdMs: number
  readonly isRead: boolean
  readonly payload: string
}

export interface ControlDeadLetter extends Omit<DeadLetter, 'mail'> {
  readonly type: string
  readonly id: string
  readonly bytes: number
}

/** Mail for one agent that has not arrived yet. */
export interface ControlOutbox {
  readonly agent: AgentId
  readonly name: string
  readonly messages: number
  readonly bytes: number
  readonly reason: string
}

export interface MailMethods {
  inbox: {
    /**
     * `waitMs` is how long to wait for mail after `after` if there is none. `forMs` is how long the
     * same unread mail is not given to other callers that use it, unless the mail is acknowledged
     * earlier.
     */
    params: {
      readonly after?: number
      readonly limit?: number
      readonly isUnread?: boolean
      readonly waitMs?: number
      readonly forMs?: number
    }
    result: {
      readonly mails: readonly ControlMail[]
      readonly unread: { readonly messages: number; readonly bytes: number }
    }
  }
  'inbox-ack': {
    params: { readonly cursor: number }
    result: { readonly isAcknowledged: boolean }
  }
  /** Lists mail that its recipients have not confirmed, with the path that it takes, or why it waits. */
  outbox: {
    params: Record<never, never>
    result: { readonly recipients: readonly ControlOutbox[] }
  }
  'dead-letters': {
    params: { readonly after?: number; readonly limit?: number }
    result: { readonly letters: readonly ControlDeadLetter[]; readonly count: number }
  }
  'dead-letter-end': {
    /** With `isRevived`, the mail is tried again. Otherwise it is deleted. */
    params: { readonly number: number; readonly isRevived: boolean }
    result: { readonly isFound: boolean }
  }
  explain: {
    params: { readonly to: string }
    result: PathExplanation & PeerHole & { readonly ways: readonly PeerWay[] }
  }
}

interface MailCallParts {
  readonly agent: NodeAgent
  readonly clock: Clock
  readonly signal: AbortSignal
}

type MailCalls = {
  readonly [Method in keyof MailMethods]: (
    params: MailMethods[Method]['params'],
    parts: MailCallParts,
  ) => Promise<MailMethods[Method]['result']> | MailMethods[Method]['result']
}

export const mailCalls: MailCalls = {
  inbox,
  'inbox-ack': async ({ cursor }, { agent }) => {
    const isAcknowledged = await agent.mail.box.ack(cursor)
    loansOf(agent).delete(cursor)
    return { isAcknowledged }
  },
  outbox: (_params, { agent }) => ({
    recipients: agent.mail.box.stats.outbox.map(({ to, messages, bytes }) => ({
      agent: to,
      name: knownName(agent, to),
      messages,
      bytes,
      reason: agent.mail.box.explain(to).reason,
    })),
  }),
  'dead-letters': ({ after = 0, limit = controlMailsMax }, { agent }) => {
    const letters = agent.mail.box.deadLetters(after, Math.min(limit, controlMailsMax))
    const shown = letters.map(({ mail, ...letter }) => ({
      ...letter,
      type: mail.type,
      id: hexEncode(mail.id),
      bytes: mail.payload.length,
    }))
    return { letters: shown, count: agent.mail.box.stats.deadLetters }
  },
  'dead-letter-end': async ({ number, isRevived }, { agent }) => {
    const mailbox = agent.mail.box
    return { isFound: await (isRevived ? mailbox.revive(number) : mailbox.forget(number)) }
  },
  explain: async ({ to }, { agent, signal }) => {
    const looksUp = agent.mesh?.isBounded === true
    const id = looksUp
      ? await awaitTarget(agent, to, { signal, isDurable: true })
      : targetOf(agent, to)
    if (looksUp && !agent.peers().some((peer) => peer.agent === id))
      await agent.mesh?.find({ agent: id, signal })
    return { ...agent.mail.explain(id), ways: waysTo(agent, id), ...(await holeTo(agent, id)) }
  },
}

async function inbox(
  {
    after = 0,
    limit = 50,
    isUnread = false,
    waitMs = 0,
    forMs = 0,
  }: MailMethods['inbox']['params'],
  { agent, clock, signal }: MailCallParts,
): Promise<MailMethods['inbox']['result']> {
  const loans = loansOf(agent)
  const look = () => {
    const found: ControlMail[] = []
    const nowMs = clock.monotonicMs()
    for (const [cursor, untilMs] of loans) if (untilMs <= nowMs) loans.delete(cursor)
    for (let from = after; found.length < limit; ) {
      const mails = agent.mail.box.peek(from, { messagesMax: limit, bytesMax: inboxBytesMax })
      const last = mails.at(-1)
      if (last === undefined) break
      for (const mail of mails) {
        const isLent = forMs > 0 && loans.has(mail.cursor)
        if (found.length >= limit || (isUnread && mail.isRead) || isLent) continue
        found.push(describe(agent, mail))
        if (forMs > 0 && !mail.isRead) loans.set(mail.cursor, nowMs + forMs)
      }
      from = last.cursor
    }
    return found
  }
  const endMs = clock.monotonicMs() + waitMs
  for (;;) {
    const { promise, resolve } = Promise.withResolvers<void>()
    using _watch = agent.mail.box.watch(resolve)
    const mails = look()
    const timeoutMs = endMs - clock.monotonicMs()
    if (mails.length > 0 || timeoutMs <= 0) return { mails, unread: agent.mail.box.stats.unread }
    const waiting = withDeadline(promise, { clock, signal, timeoutMs, what: 'mail' })
    await waiting.catch(() => signal.throwIfAborted())
  }
}

/** Mail that readers at the control endpoint are reading, by cursor, with the time until which it is theirs. */
const loansOfAgents = new WeakMap<NodeAgent, Map<number, number>>()

function loansOf(agent: NodeAgent): Map<number, number> {
  const loans = loansOfAgents.get(agent) ?? new Map<number, number>()
  loansOfAgents.set(agent, loans)
  return loans
}

/** Limit for the payloads of one answer, if it holds more than one mail. */
const inboxBytesMax = 1024 * 1024

function describe(agent: NodeAgent, mail: InboxMail & { readonly isRead: boolean }): ControlMail {
  const { cursor, from, type, priority, createdMs, isRead } = mail
  return {
    cursor,
    id: hexEncode(mail.id),
    from,
    name: knownName(agent, from),
    type,
    priority,
    createdMs,
    isRead,
    payload: base64urlEncode(withoutTextMark(agent.types, type, mail.payload)),
  }
}
