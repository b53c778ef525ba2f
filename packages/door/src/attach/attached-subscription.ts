// The subscriptions of an attached program. What is published while the agent is away is lost.

import { AsyncQueue } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { Publication, Subscription } from '@myelin/fabric'
import type { MessageTypes } from '@myelin/wire'
import { type DoorFrame, op } from '../protocol/door-frame.ts'
import { doorCreditBytesMax } from '../protocol/limits.ts'
import type { Carried } from './attached-agent.ts'
import type { Attachment } from './attachment.ts'
import { receivedOf } from './received.ts'

type Published = Carried<Publication>

interface Parts {
  readonly attachment: Attachment
  readonly types: MessageTypes
}

/** The agent gets credit for a publication when its handler has ended. */
export function subscribe(
  { attachment, types }: Parts,
  pattern: string,
  handler: (publication: Published) => unknown,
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
    return link.open({ op: op.subscribe, type: pattern }, { signal, take })
  })
}

export function readTopic(parts: Parts, pattern: string): Subscription & AsyncIterable<Published> {
  const { closeSignal } = parts.attachment
  // The credit limits what waits here.
  const queue = new AsyncQueue<[Published, () => void]>(doorCreditBytesMax, ([, taken]) => taken())
  const kept = subscribe(
    parts,
    pattern,
    (one) => new Promise<void>((taken) => queue.push([one, taken])),
  )
  const dispose = (): void => {
    closeSignal.removeEventListener('abort', dispose)
    kept[Symbol.dispose]()
    queue.close()
  }
  closeSignal.addEventListener('abort', dispose)
  kept.ready.catch((error: unknown) => queue.close(error))
  return {
    ready: kept.ready,
    [Symbol.dispose]: dispose,
    async *[Symbol.asyncIterator]() {
      try {
        for await (const [publication] of queue) yield publication
      } finally {
        dispose()
      }
    },
  }
}
