// What arrives for a program: messages and requests of a type, publications and mail.

import type { Publication, TopicGap } from '@myelin/fabric'
import type { CountedEnds } from '@myelin/mail/reading'
import { describeFault, readFault } from '../protocol/door-faults.ts'
import { type DoorFrame, json, op } from '../protocol/door-frame.ts'
import { readOptions } from '../protocol/door-options.ts'
import { doorBackoffMs, doorBackoffMsMax } from '../protocol/limits.ts'
import { Inflow } from './inflow.ts'
import type { Arrival, Channel, Permitted } from './permitted.ts'
import { optionsFor } from './permitted.ts'
import { askCancellably } from './program-answer.ts'
import type { ProgramParts } from './program-parts.ts'
import { resultOf } from './questions.ts'

/** Gives the program the messages and requests of a type. */
export function listen({ id, type, options: given }: DoorFrame, parts: ProgramParts): void {
  const { credit, isCancellable = false, ...sharing } = readOptions('listen', given)
  const inflow = new Inflow(credit, parts.write)
  const channel = parts.agent.handle(type, sharing, (message) => {
    const { from: peer, payload, isRequest } = message
    const options = optionsFor(message, parts.isExact)
    const frame = { op: isRequest ? op.request : op.message, id, peer, type, options, payload }
    if (!message.isAwaited) return inflow.deliver(frame, message)
    if (isRequest && isCancellable) return askCancellably(frame, message, inflow, parts)
    return parts.questions
      .ask(frame, inflow, message)
      .then((answer) => resultOf(answer, message, parts.isExact))
  })
  openChannel(id, inflow, parts, channel)
}

export async function subscribe(frame: DoorFrame, parts: ProgramParts): Promise<void> {
  const { id } = frame
  const { credit, numbers, gaps, ...mesh } = readOptions('subscribe', frame.options)
  const inflow = new Inflow(credit, parts.write)
  const take = (publication: Arrival, { topic, number, gap, trace }: Publication) => {
    const { from: peer, type, payload } = publication
    // Released packages expect `type` in any options.
    const isUsual = type === 'data' && trace === undefined
    const about = numbers || gap ? { type, number, gap } : isUsual ? undefined : { type }
    const options = optionsFor(publication, parts.isExact, about)
    return inflow.deliver({ op: op.message, id, peer, type: topic, options, payload }, publication)
  }
  const tell = async ({ from: peer, topic, ...missed }: TopicGap, source: Permitted) => {
    const options = JSON.stringify({ missed })
    await inflow.deliver({ op: op.message, id, peer, type: topic, options }, source)
  }
  // A program that has left or lost the right needs no notice.
  const onGap = gaps
    ? (gap: TopicGap, source: Permitted) => tell(gap, source).catch(() => {})
    : undefined
  const subscription = parts.agent.subscribe(frame.type, take, { ...mesh, onGap })
  openChannel(id, inflow, parts, subscription)
  await subscription.ready
}

/** Gives the program mail that has no handler. It acknowledges each, in any order. */
export function inbox(frame: DoorFrame, parts: ProgramParts): void {
  const { credit, types, attemptsMax } = readOptions('inbox', frame.options)
  const reader = parts.agent.inbox(types, attemptsMax)
  const next = async (signal: AbortSignal): Promise<Handed | undefined> => {
    const arrived = await reader.next(signal)
    if (arrived === undefined) return undefined
    const { id, cursor, priority, createdMs, expiresMs, attempts, trace } = arrived.mail
    const options = { id, cursor, priority, createdMs, expiresMs, attempts, trace }
    return { ...arrived, ends: arrived.mail, options }
  }
  feedReader(frame.id, credit, { ...reader, next }, parts)
}

/** A message that the program has to end. */
export interface Handed extends Arrival {
  readonly ends: CountedEnds
  readonly options: { readonly attempts: number }
}

/** Gives the program what a reader takes. Closing the channel closes the reader, which gives back the rest. */
export function feedReader(
  id: number,
  credit: number,
  reader: Channel & { next(signal: AbortSignal): Promise<Handed | undefined> },
  parts: ProgramParts,
): void {
  const inflow = new Inflow(credit, parts.write)
  const stop = new AbortController()
  const cancel = (): void => stop.abort()
  /** The messages that the program has not ended. A closing agent waits for them. */
  const held = new Set<Handed>()
  const ended = (handed: Handed): void => void (held.delete(handed) && parts.drain?.end())
  const close = (): void => {
    reader[Symbol.dispose]()
    held.forEach(ended)
  }
  openChannel(id, inflow, parts, { ...reader, cancel, [Symbol.dispose]: close })
  const draining = parts.drain?.signal
  if (draining?.aborted) cancel()
  draining?.addEventListener('abort', cancel)
  const read = async () => {
    for (;;) {
      // What the program has no room for stays where other readers find it.
      await inflow.room()
      const handed = await reader.next(stop.signal)
      if (handed === undefined) return
      held.add(handed)
      parts.drain?.begin()
      void hand(handed, id, inflow, parts).then(() => ended(handed))
    }
  }
  // After a cancellation, the channel stays open, so that the program keeps what it has.
  void read()
    .then(
      () => inflow.isClosed || parts.finish(id),
      (error: unknown) => inflow.isClosed || stop.signal.aborted || parts.finish(id, error),
    )
    .finally(() => draining?.removeEventListener('abort', cancel))
}

/** The answer takes effect before the program's next frame, which may close the reader. */
function hand(handed: Handed, id: number, inflow: Inflow, parts: ProgramParts): Promise<void> {
  const ended = Promise.withResolvers<void>()
  const { from: peer, type, payload, ends } = handed
  const { questions } = parts
  const number = questions.nextNumber()
  const reject = (): void => {
    questions.forget(number)
    ends.release()
    ended.resolve()
  }
  const resolve = (answer: DoorFrame): void => {
    questions.forget(number)
    ended.resolve(endMail(handed, answer, parts))
  }
  questions.expect(number, { resolve, reject })
  const options = JSON.stringify(handed.options)
  const frame = { op: op.message, id, number, peer, type, options, payload }
  const deliver = async () => await inflow.deliver(frame, handed)
  deliver().catch(reject)
  return ended.promise
}

/** Confirms when the end of the mail is on disk. */
async function endMail(
  { ends: mail, options: { attempts } }: Handed,
  answer: DoorFrame,
  { write, isExact }: ProgramParts,
): Promise<void> {
  try {
    if (answer.op === op.answer) await mail.ack()
    else if (readFault(answer.payload).kind !== 'recoverable') await mail.refuse()
    else release(mail, attempts, answer.options)
    write({ op: op.answer, id: answer.id })
  } catch (error) {
    mail.release()
    // Attached agents from before `inbox-ends` send no options, and take any frame for a confirmation.
    if (isExact && answer.options === '') return
    write({ op: op.fail, id: answer.id, ...json(describeFault(error)) })
  }
}

function release(mail: CountedEnds, attempts: number, options: string): void {
  const { delayMs, isFailed } = readOptions('mailEnd', options)
  const backoffMs = Math.min(doorBackoffMs * 2 ** attempts, doorBackoffMsMax)
  if (isFailed) mail.release(delayMs ?? backoffMs, 'failed')
  else mail.release(delayMs)
}

export function openChannel(
  id: number,
  inflow: Inflow | undefined,
  parts: ProgramParts,
  channel: Channel & { cancel?(): void },
): void {
  const close = () => {
    inflow?.close()
    channel[Symbol.dispose]()
  }
  const review = () => {
    channel.check()
    inflow?.review()
  }
  try {
    const cancel = () => channel.cancel?.()
    parts.open(id, { grant: (bytes) => inflow?.grant(bytes), cancel, review, close })
  } catch (error) {
    close()
    throw error
  }
}

export async function endWith(
  reading: Promise<void>,
  id: number,
  inflow: Inflow,
  { finish }: ProgramParts,
): Promise<void> {
  try {
    await reading
    if (!inflow.isClosed) finish(id)
  } catch (error) {
    if (!inflow.isClosed) finish(id, error)
  }
}
