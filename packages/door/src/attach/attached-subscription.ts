// The subscriptions of an attached program. What is published while the agent is away is lost.

import { AsyncQueue } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { Publication, Subscription, TopicReader } from '@myelin/fabric'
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
  options?: { readonly isMesh: true },
): Subscription {
  return attachment.keep(`the topic "${pattern}"`, (link, signal) => {
    const take = async (frame: DoorFrame): Promise<void> => {
      const { type = 'data' } = JSON.parse(frame.options || '{}')
      const { type: topic, peer } = frame
      try {
        await handler({ ...receivedOf(types, frame, type), topic })
      } catch (error) {
        attachment.logger.log('error', 'handler-failed', {
          type,
          from: peer,
          ...exceptionFields(error),
        })
      }
      link.credit(frame)
    }
    return link.open(
      { op: op.subscribe, type: pattern, options: options ? JSON.stringify(options) : '' },
      { signal, take },
    )
  })
}

export function readTopic(parts: Parts, pattern: string, signal?: AbortSignal): TopicReader {
  signal?.throwIfAborted()
  const end = AbortSignal.any([parts.attachment.closeSignal, ...(signal ? [signal] : [])])
  // The credit limits what waits here.
  const queue = new AsyncQueue<[Publication, () => void]>(doorCreditBytesMax, ([, taken]) =>
    taken(),
  )
  const kept = subscribe(
    parts,
    pattern,
    (one) => new Promise<void>((taken) => queue.push([one, taken])),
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
