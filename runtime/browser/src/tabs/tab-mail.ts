// Mail in a tab. What the tab has handled is acknowledged at whichever tab holds the home by then, and what it
// sends through another tab has a key, so that it can be sent again through the next.

import type { Clock } from '@myelin/base'
import type { HandlerInput } from '@myelin/fabric'
import type { MailOptions, ReaderOptions, TakenMail } from '@myelin/mail'
import { type Drain, type MessageReader, messageEnds, Reader } from '@myelin/mail/reading'
import { randomId } from '../random-id.ts'
import type { Holder, Inbox } from './holder.ts'
import { runToEnd } from './linked-holder.ts'
import type { Seat } from './seat.ts'

export interface TabMailParts {
  readonly seat: Seat
  readonly clock: Clock
  readonly drain: Drain
}

export function mailSender(seat: Seat): Holder['sendMail'] {
  return (to, type, payload, given?: MailOptions) => {
    const key = given?.idempotencyKey ?? (seat.current?.fabric ? undefined : randomId())
    const options = key === undefined ? given : { ...given, idempotencyKey: key }
    const send = (holder: Holder): Promise<unknown> => holder.sendMail(to, type, payload, options)
    return key === undefined ? seat.use(send, options) : seat.repeat(send, options)
  }
}

export async function handleMail(
  { seat, drain }: TabMailParts,
  handler: (input: HandlerInput) => unknown,
  { input, cursor }: { readonly input: HandlerInput; readonly cursor: number },
): Promise<void> {
  const settle = seat.holdMail()
  try {
    await runToEnd(await handler(input), input)
  } catch (error) {
    settle()
    throw error
  }
  drain.begin()
  const acknowledging = seat.repeat((holder) => holder.ack(cursor)).catch(() => {})
  void acknowledging.then(settle).then(() => drain.end())
}

export function openInbox(
  { seat, clock, drain }: TabMailParts,
  options: ReaderOptions | undefined,
): MessageReader<TakenMail> {
  const watchers = new Set<() => void>()
  const inHand = new Set<() => void>()
  let open: { readonly holder: Holder; readonly inbox: Inbox } | undefined
  let mayHaveMail = true
  let isClosed = false
  const wake = (): void => {
    mayHaveMail = true
    for (const watcher of watchers) watcher()
  }
  const registration = seat.keep((holder) => {
    open = { holder, inbox: holder.inbox(options, wake) }
    wake()
    return open.inbox
  })
  const take = async (holder: Holder, inbox: Inbox): Promise<TakenMail | undefined> => {
    mayHaveMail = false
    const mail = await inbox.take().catch((error: unknown) => {
      mayHaveMail = true
      if (!holder.ended.aborted) throw error
    })
    if (!mail || isClosed || holder.ended.aborted) return undefined
    wake()
    const release = seat.holdMail()
    inHand.add(release)
    return lastingMail(seat, holder, mail, () => void (inHand.delete(release) && release()))
  }
  const close = (): void => {
    isClosed = true
    seat.closeSignal.removeEventListener('abort', close)
    registration[Symbol.dispose]()
    for (const release of inHand) release()
    wake()
  }
  seat.closeSignal.addEventListener('abort', close)
  return new Reader({
    clock,
    drain,
    claim: () =>
      mayHaveMail && open?.holder.ended.aborted === false
        ? take(open.holder, open.inbox)
        : undefined,
    watch: (watcher) => {
      watchers.add(watcher)
      return { [Symbol.dispose]: () => void watchers.delete(watcher) }
    },
    isOver: () => seat.closeSignal.aborted,
    catchUp: async () => {
      mayHaveMail = true
    },
    close,
  })
}

function lastingMail(seat: Seat, holder: Holder, mail: TakenMail, settle: () => void): TakenMail {
  const ends = messageEnds({
    finish: async (outcome) => {
      try {
        await seat.at(holder, () => (outcome === 'acknowledged' ? mail.ack() : mail.refuse()))
      } catch (error) {
        if (outcome === 'refused' || !holder.ended.aborted) throw error
        await seat.repeat((next) => next.ack(mail.cursor))
      } finally {
        settle()
      }
    },
    release: (delayMs) => {
      settle()
      // The answer of another tab comes too late.
      return !holder.ended.aborted && mail.release(delayMs) !== false
    },
  })
  return { ...mail, ...ends }
}
