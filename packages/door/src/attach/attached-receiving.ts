// The handlers and readers of an attached program. Each is set again after a restart of the agent.

import { AsyncQueue } from '@myelin/base'
import { FabricError, type HandlerInput, requireType, type Subscription } from '@myelin/fabric'
import type { MessageTypes } from '@myelin/wire'
import { type DoorFrame, op } from '../protocol/door-frame.ts'
import { doorCreditBytesMax } from '../protocol/limits.ts'
import type { AttachedHandler, Sharing } from './attached-agent.ts'
import type { AttachedHandlers } from './attached-handlers.ts'
import { checkOptions, handleRules } from './attached-options.ts'
import { type StreamHandler, serveStream } from './attached-streams.ts'
import type { Attachment } from './attachment.ts'

export function receivingOf(
  attachment: Attachment,
  types: MessageTypes,
  handlers: AttachedHandlers,
) {
  const { logger } = attachment
  const closeSignal = attachment.drain.signal
  const handle = (
    type: string,
    handler: AttachedHandler<never>,
    sharing: Sharing = {},
  ): Subscription => {
    checkOptions('handle', sharing, handleRules)
    requireType(types, type)
    const frame = {
      op: op.listen,
      type,
      options: JSON.stringify({ ...sharing, isCancellable: true }),
    }
    return attachment.keepUntilDrain(`the handler of "${type}"`, (link, signal) =>
      link.open(frame, { signal, take: (one) => handlers.take(link, one, handler as never) }),
    )
  }
  return {
    handle,
    handleStream(type: string, handler: StreamHandler): Subscription {
      return attachment.keepUntilDrain(`the streams of "${type}"`, (link, signal) => {
        const take = (one: DoorFrame) => handlers.add(serveStream(link, one, { handler, logger }))
        return link.open({ op: op.accept, type }, { signal, take })
      })
    },
    /** A message counts as handled when the loop takes it. The credit limits what waits here. */
    messages(type: string): AsyncIterableIterator<HandlerInput> {
      let isLeft = false
      type Waiting = PromiseWithResolvers<void> & { readonly message: HandlerInput }
      const queue = new AsyncQueue<Waiting>(doorCreditBytesMax, (one) =>
        isLeft ? one.reject(unread()) : one.resolve(),
      )
      const kept = handle(type, (message) => {
        const one = { ...Promise.withResolvers<void>(), message }
        if (!queue.push(one)) one.reject(unread())
        return one.promise
      })
      const leave = async (): Promise<IteratorResult<HandlerInput>> => {
        closeSignal.removeEventListener('abort', leave)
        isLeft = true
        kept[Symbol.dispose]()
        await queue.return()
        return { done: true, value: undefined }
      }
      closeSignal.addEventListener('abort', leave)
      kept.ready.catch((error: unknown) => queue.close(error))
      const reader: AsyncIterableIterator<HandlerInput> = {
        next: async () => {
          const next = await queue.next()
          return next.done === true ? next : { done: false, value: next.value.message }
        },
        return: leave,
        [Symbol.asyncIterator]: () => reader,
      }
      return reader
    },
  }
}

function unread(): FabricError {
  return new FabricError('FABRIC_NO_HANDLER', 'the reader has left', { kind: 'recoverable' })
}
