// The messages in the body of a response: one document, or server-sent events
// (https://html.spec.whatwg.org/multipage/server-sent-events.html).

import type { IncomingMessage } from 'node:http'
import { ChunkReader } from '../chunk-reader.ts'
import { ShareError } from '../errors.ts'
import { messageBytesMax } from '../limits.ts'
import { type Message, parseMessage } from './messages.ts'

/** Where a stream of events can be resumed. */
export interface EventCursor {
  id?: string
  retryMs?: number
}

export function hasEvents({ headers }: IncomingMessage): boolean {
  return /^text\/event-stream/i.test(headers['content-type'] ?? '')
}

/** Leaves out what is no message, and destroys a response that is left early. */
export async function* messagesOf(
  response: IncomingMessage,
  cursor: EventCursor = {},
): AsyncGenerator<Message> {
  const isEvents = hasEvents(response)
  let [data, bytes, id] = [[] as Buffer[], 0, cursor.id]
  function* flush(): Generator<Message> {
    const parsed = parseMessage(Buffer.concat(data))
    ;[data, bytes] = [[], 0]
    if (id) cursor.id = id
    if (parsed.ok) yield parsed.value
    else if (parsed.isAnswer) yield parsed.fault
  }
  try {
    for await (const line of new ChunkReader(response).lines(messageBytesMax)) {
      bytes += line.length
      if (bytes > messageBytesMax)
        throw new ShareError(
          'SHARE_PROTOCOL',
          `a message can have at most ${messageBytesMax} bytes`,
        )
      const start = line.toString('latin1', 0, 6)
      if (!isEvents) data.push(line)
      else if (start.startsWith('data:')) data.push(line.subarray(5))
      else if (start.startsWith('id:')) id = line.toString('latin1', 3).trim()
      else if (start === 'retry:') cursor.retryMs = Number(line.toString('latin1', 6)) || 0
      else if (/^\r?\n/.test(start)) yield* flush()
    }
    if (!isEvents) yield* flush()
  } finally {
    if (!response.complete) response.destroy()
  }
}
