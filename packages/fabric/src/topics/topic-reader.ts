// A subscription that is read with `for await`. Publishers wait while the program does not read: each
// publication counts as unread until it is taken.

import { AsyncQueue } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import { publicationsUnreadMax } from '../limits.ts'
import type {
  Publication,
  PublicationHandler,
  SubscribeOptions,
  Subscription,
  TopicReader,
  TopicReaderOptions,
} from './ports.ts'

interface TopicSource {
  subscribe(
    pattern: string,
    handler: PublicationHandler<unknown>,
    options: SubscribeOptions,
  ): Subscription
  /** While the reader is open, this has the function that ends it. */
  readonly readers: Set<() => void>
}

export function readTopic(
  source: TopicSource,
  pattern: string,
  { signal, onGap }: TopicReaderOptions,
): TopicReader {
  signal?.throwIfAborted()
  type Item = { readonly publication: Publication; taken(): void }
  const queue = new AsyncQueue<Item>(publicationsUnreadMax, (item) => item.taken())
  const enqueue = (publication: Publication) => {
    const { promise, resolve } = Promise.withResolvers<void>()
    if (queue.push({ publication, taken: resolve })) return promise
    throw new FabricError(
      'FABRIC_SUBSCRIPTIONS_FULL',
      `the reader of "${pattern}" is too slow: too many publications are waiting`,
    )
  }
  const subscription = source.subscribe(pattern, enqueue, { onGap })
  const end = () => queue.close()
  source.readers.add(end)
  const stop = () => {
    subscription[Symbol.dispose]()
    source.readers.delete(end)
    signal?.removeEventListener('abort', abort)
  }
  const abort = () => {
    stop()
    queue.close(signal?.reason)
  }
  signal?.addEventListener('abort', abort, { once: true })
  const leave = async (): Promise<IteratorResult<Publication>> => {
    stop()
    await queue.return()
    return { done: true, value: undefined }
  }
  return {
    ready: subscription.ready,
    next: async () => {
      const next = await queue.next()
      if (next.done === true) return { done: true, value: undefined }
      return { done: false, value: next.value.publication }
    },
    return: leave,
    [Symbol.dispose]: () => void leave(),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
