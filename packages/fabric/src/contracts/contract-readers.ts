// The readers of messages, mail and publications that give only what fits a contract.

import { AsyncQueue } from '@myelin/base'
import type { Contract } from '@myelin/base/contracts'
import { FabricError } from '@myelin/connections'
import type { MessageReader, TakenMail } from '@myelin/mail'
import { ignoreEnded } from '@myelin/mail'
import { readerQueueMax } from '../limits.ts'
import type { HandlerInput } from '../messages/message.ts'
import type { Publication, TopicReader } from '../topics/ports.ts'
import { inOrder, type Order, parseInput } from './contract-checks.ts'

type Handle = (handler: (message: HandlerInput) => unknown) => Disposable & {
  readonly ready?: Promise<void>
}

/** Reads through a handler, because only a handler can tell a sender why its message is refused. */
export function readMessages(
  handle: Handle,
  closeSignal: AbortSignal,
): AsyncIterableIterator<HandlerInput> {
  type Waiting = PromiseWithResolvers<void> & { readonly message: HandlerInput }
  let isLeft = false
  const decline = ({ message, reject }: Waiting) =>
    reject(message.signal.reason ?? new FabricError('FABRIC_NO_HANDLER', 'no reader takes it'))
  const queue = new AsyncQueue<Waiting>(readerQueueMax, (one) =>
    isLeft ? decline(one) : one.resolve(),
  )
  const handling = handle((message) => {
    const one = { ...Promise.withResolvers<void>(), message }
    if (message.kind === 'request' || !queue.push(one)) decline(one)
    return one.promise
  })
  const leave = async (): Promise<IteratorResult<HandlerInput>> => {
    closeSignal.removeEventListener('abort', leave)
    if (!isLeft) handling[Symbol.dispose]()
    isLeft = true
    await queue.return()
    return { done: true, value: undefined }
  }
  closeSignal.addEventListener('abort', leave)
  handling.ready?.catch((error: unknown) => queue.close(error))
  return {
    next: async () => {
      const next = await queue.next()
      return next.done === true ? next : { done: false, value: next.value.message }
    },
    return: leave,
    [Symbol.asyncIterator]() {
      return this
    },
  }
}

/** Mail that does not fit becomes a dead letter. */
export function checkedInbox(
  reader: MessageReader<TakenMail>,
  contracts: readonly Contract[],
): MessageReader<TakenMail> {
  const fits = async (mail: TakenMail): Promise<boolean> => {
    const contract = contracts.find(({ name }) => name === mail.type)
    if (contract === undefined) return true
    const parsed = await parseInput(contract, mail)
    if (parsed.ok) Object.defineProperty(mail, 'payload', { value: parsed.value })
    else await mail.refuse().catch(ignoreEnded)
    return parsed.ok
  }
  return {
    async next(options) {
      for (;;) {
        const mail = await reader.next(options)
        if (mail === undefined || (await fits(mail))) return mail
      }
    },
    async *[Symbol.asyncIterator]() {
      for await (const mail of reader) if (await fits(mail)) yield mail
    },
    [Symbol.dispose]: () => reader[Symbol.dispose](),
  }
}

/** Other subscriptions share the publication, so the handler gets a copy. */
export function checkedSubscriber(
  contract: Contract,
  handler: (publication: Publication) => unknown,
): (publication: Publication) => unknown {
  const order: Order = {}
  return (publication) =>
    inOrder(order, parseInput(contract, publication), (parsed) =>
      parsed.ok ? handler({ ...publication, payload: parsed.value }) : undefined,
    )
}

export function checkedTopicReader(contract: Contract, reader: TopicReader): TopicReader {
  return {
    ready: reader.ready,
    async next() {
      for (;;) {
        const next = await reader.next()
        if (next.done) return next
        const parsed = await parseInput(contract, next.value)
        if (parsed.ok) return { done: false, value: { ...next.value, payload: parsed.value } }
      }
    },
    return: async () => (await reader.return?.()) ?? { done: true, value: undefined },
    [Symbol.dispose]: () => reader[Symbol.dispose](),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
