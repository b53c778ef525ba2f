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
    else delete cursor.id
    if (parsed.ok) yield parsed.value
    else if (parsed.isAnswer) yield parsed.fault
  }
  try {
    for await (const line of linesOf(isEvents ? withLineFeeds(response) : response)) {
      bytes += line.length
      if (bytes > messageBytesMax)
        throw new ShareError(
          'SHARE_PROTOCOL',
          `a message can have at most ${messageBytesMax} bytes`,
        )
      const start = line.toString('latin1', 0, 6)
      if (!isEvents) data.push(line)
      else if (start.startsWith('data:')) data.push(line.subarray(5))
      else if (start.startsWith('id:') && !line.includes(0)) id = line.toString('latin1', 3).trim()
      else if (start === 'retry:' && /^ ?\d+\n/.test(line.toString('latin1', 6)))
        cursor.retryMs = Number(line.toString('latin1', 6))
      else if (start === '\n') yield* flush()
    }
    if (!isEvents) yield* flush()
  } finally {
    if (!response.complete) response.destroy()
  }
}

/** Without a byte order mark at the start. */
async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const reader = new ChunkReader(chunks)
  const first = await reader.line(messageBytesMax)
  if (first === undefined) return
  yield first.toString('utf8', 0, 3) === '\ufeff' ? first.subarray(3) : first
  yield* reader.lines(messageBytesMax)
}

/** A line of events may also end in CR or in CR LF, whose bytes can arrive apart. */
async function* withLineFeeds(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const [cr, lf] = [0x0d, 0x0a]
  let last: number | undefined
  for await (const chunk of chunks) {
    const rest = last === cr && chunk[0] === lf ? chunk.subarray(1) : chunk
    last = chunk.at(-1)
    yield rest.includes(cr)
      ? Buffer.from(rest.toString('latin1').replace(/\r\n?/g, '\n'), 'latin1')
      : rest
  }
}
