// The methods of the mailbox: received mail, dead letters, and the path that mail takes.

import type { NodeAgent } from '@myelin/agent'
import { type Clock, hexEncode, withDeadline } from '@myelin/base'
import { listedMailsMax } from '@myelin/door'
import { NodeError } from '@myelin/feature'
import { type InboxMail, isCancelledLetter, MailCancellation } from '@myelin/mail'
import { faultKindOf } from '@myelin/storage'
import { withoutTextMark } from '@myelin/wire/values'
import type { ControlMail } from './control-results.ts'
import { awaitTarget, targetOf } from './control-targets.ts'
import { knownName } from './known-name.ts'
import type { OwnMethods } from './own-methods.ts'
import { holeTo, waysTo } from './peer-ways.ts'

interface MailCallParts {
  readonly agent: NodeAgent
  readonly clock: Clock
  readonly signal: AbortSignal
}

type MailMethods = Pick<
  OwnMethods,
  | 'inbox'
  | 'inbox-ack'
  | 'outbox'
  | 'outbox-cancel'
  | 'dead-letters'
  | 'dead-letter-end'
  | 'explain'
>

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
    recipients: soundBox(agent).stats.outbox.map(({ to, messages, bytes }) => ({
      agent: to,
      name: knownName(agent, to),
      messages,
      bytes,
      reason: agent.mail.box.explain(to).reason,
    })),
  }),
  'outbox-cancel': async ({ to }, { agent }) => {
    const reason = new NodeError('NODE_PEER', 'the mail was cancelled', { kind: 'usage' })
    return { count: await agent.mail.box.giveUp(targetOf(agent, to), new MailCancellation(reason)) }
  },
  'dead-letters': ({ after = 0, limit = listedMailsMax }, { agent }) => {
    const letters = soundBox(agent).deadLetters(after, Math.min(limit, listedMailsMax))
    const shown = letters.map(({ mail, ...letter }) => ({
      ...letter,
      type: mail.type,
      id: hexEncode(mail.id),
      bytes: mail.payload.length,
      ...(isCancelledLetter(letter) && { isCancelled: true as const }),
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

/** A damaged mailbox must not look like an empty one. */
function soundBox({
  mail: { box },
}: MailCallParts['agent']): MailCallParts['agent']['mail']['box'] {
  if (faultKindOf(box.storeFailure) === 'damaged') throw box.storeFailure
  return box
}

async function inbox(
  {
    after = 0,
    limit = 50,
    isUnread = false,
    waitMs = 0,
    forMs = 0,
  }: MailMethods['inbox']['params'],
  { agent, clock, signal: call }: MailCallParts,
): Promise<MailMethods['inbox']['result']> {
  // A wait would otherwise end at a mailbox that is closed.
  const signal = AbortSignal.any([call, agent.closeSignal])
  const loans = loansOf(agent)
  const look = () => {
    const found: ControlMail[] = []
    const nowMs = clock.monotonicMs()
    for (const [cursor, untilMs] of loans) if (untilMs <= nowMs) loans.delete(cursor)
    for (let from = after; found.length < limit; ) {
      const mails = soundBox(agent).peek(from, { messagesMax: limit, bytesMax: inboxBytesMax })
      const last = mails.at(-1)
      if (last === undefined) break
      for (const mail of mails) {
        const isLent = forMs > 0 && loans.has(mail.cursor)
        // It is about to become a dead letter.
        const isExpired = !mail.isRead && mail.expiresMs <= clock.wallMs()
        if (found.length >= limit || (isUnread && mail.isRead) || isLent || isExpired) continue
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

/** Mail that commands are reading, by cursor, with the time until which it is theirs. */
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
    payload: withoutTextMark(agent.types, type, mail.payload),
  }
}
