// The subscriptions of an attached program. What is published while the agent is away is a gap.

import { AsyncQueue } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type {
  Publication,
  SubscribeOptions,
  Subscription,
  TopicReader,
  TopicReaderOptions,
} from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { MessageTypes } from '@myelin/wire'
import { type DoorFrame, op } from '../protocol/door-frame.ts'
import { doorCreditBytesMax } from '../protocol/limits.ts'
import type { Attachment } from './attachment.ts'
import { receivedOf } from './received.ts'

interface Parts {
  readonly attachment: Attachment
  readonly types: MessageTypes
}

/** The agent gets credit for a publication when its handler has ended. */
export function subscribe(
  { attachment, types }: Parts,
  pattern: string,
  handler: (publication: Publication) => unknown,
  {
    onGap,
    isMesh,
    isQueued,
  }: SubscribeOptions & { readonly isMesh?: true; readonly isQueued?: true } = {},
): Subscription {
  // What waits in the queue of a reader has not begun.
  const drain = isQueued ? undefined : attachment.drain
  return attachment.keepUntilDrain(`the topic "${pattern}"`, (link, signal) => {
    const take = async (frame: DoorFrame): Promise<void> => {
      const { type = 'data', number, gap, missed } = JSON.parse(frame.options || '{}')
      const { type: topic, peer } = frame
      drain?.begin()
      try {
        if (missed !== undefined) await onGap?.({ from: peer as AgentId, topic, ...missed })
        else
          await handler({ ...receivedOf(types, frame, type), topic, number, ...(gap && { gap }) })
      } catch (error) {
        attachment.logger.log('error', 'handler-failed', {
          type,
          from: peer,
          ...exceptionFields(error),
        })
      }
      link.credit(frame)
      drain?.end()
    }
    const options = JSON.stringify({ isMesh, numbers: true, gaps: onGap && true })
    return link.open({ op: op.subscribe, type: pattern, options }, { signal, take })
  })
}

export function readTopic(
  parts: Parts,
  pattern: string,
  { signal, onGap }: TopicReaderOptions = {},
): TopicReader {
  signal?.throwIfAborted()
  const end = AbortSignal.any([parts.attachment.drain.signal, ...(signal ? [signal] : [])])
  // The credit limits what waits here.
  const queue = new AsyncQueue<[Publication, () => void]>(doorCreditBytesMax, ([, taken]) =>
    taken(),
  )
  const kept = subscribe(
    parts,
    pattern,
    (one) => new Promise<void>((taken) => queue.push([one, taken])),
    { onGap, isQueued: true },
  )
  const dispose = (): void => {
    end.removeEventListener('abort', dispose)
    kept[Symbol.dispose]()
    queue.close(signal?.reason)
  }
  end.addEventListener('abort', dispose)
  kept.ready.catch((error: unknown) => queue.close(error))
  const reader: TopicReader = {
    ready: kept.ready,
    next: async () => {
      const next = await queue.next()
      return next.done === true ? next : { done: false, value: next.value[0] }
    },
    return: async () => {
      dispose()
      return { done: true, value: undefined }
    },
    [Symbol.dispose]: dispose,
    [Symbol.asyncIterator]: () => reader,
  }
  return reader
}
