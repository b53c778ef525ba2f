// The messages in the body of a response: one document, or server-sent events
// (https://html.spec.whatwg.org/multipage/server-sent-events.html).

import type { IncomingMessage } from 'node:http'
import { append, ChunkReader } from '../chunk-reader.ts'
import { ShareError } from '../errors.ts'
import { lineBytesMax } from '../limits.ts'
import { endsLine, MessageBytes, sizeRule } from './message-bytes.ts'
import { type Parsed, parseMessage } from './messages.ts'

/** Where a stream of events can be resumed. */
export interface EventCursor {
  id?: string
  retryMs?: number
}

export function hasEvents({ headers }: IncomingMessage): boolean {
  return /^text\/event-stream/i.test(headers['content-type'] ?? '')
}

/** Destroys a response that is left early. */
export async function* messagesOf(
  response: IncomingMessage,
  cursor: EventCursor = {},
): AsyncGenerator<Parsed> {
  try {
    if (hasEvents(response)) yield* eventsIn(new ChunkReader(withLineFeeds(response)), cursor)
    else yield* documentIn(new ChunkReader(response))
  } finally {
    if (!response.complete) response.destroy()
  }
}

/** A document can only be the answer to its request, so one that is too long is not read to its end. */
async function* documentIn(reader: ChunkReader): AsyncGenerator<Parsed> {
  const data = new MessageBytes()
  for (let part = withoutMark(await lineStart(reader)); part; part = await reader.read()) {
    data.push(part)
    if (data.isTooLong) throw new ShareError('SHARE_PROTOCOL', sizeRule)
  }
  yield* messageIn(data)
}

async function* eventsIn(reader: ChunkReader, cursor: EventCursor): AsyncGenerator<Parsed> {
  let [data, id] = [new MessageBytes(), cursor.id]
  for (let line = withoutMark(await lineStart(reader)); line; line = await lineStart(reader)) {
    const start = line.toString('latin1', 0, 6)
    const isData = start.startsWith('data:')
    if (isData) data.push(line.subarray(start === 'data: ' ? 6 : 5))
    if (!endsLine(line))
      for (let part = await reader.linePart(); part; part = await reader.linePart()) {
        if (isData) data.push(part)
        if (endsLine(part)) break
      }
    else if (start.startsWith('id:') && !line.includes(0)) id = line.toString('latin1', 3).trim()
    else if (start === 'retry:' && /^ ?\d+\n/.test(line.toString('latin1', 6)))
      cursor.retryMs = Math.min(Number(line.toString('latin1', 6)), Number.MAX_SAFE_INTEGER)
    else if (start === '\n') {
      if (id) cursor.id = id
      else delete cursor.id
      yield* messageIn(data)
      data = new MessageBytes()
    }
  }
}

/** Leaves out what is no message, such as the empty event that only sets an id. */
function* messageIn(data: MessageBytes): Generator<Parsed> {
  const bytes = data.end()
  const parsed = Buffer.isBuffer(bytes) ? parseMessage(bytes) : bytes
  if (parsed.ok || parsed.isAnswer || parsed.isRequest || data.isTooLong) yield parsed
}

/** A whole line, or the start of a long one. */
async function lineStart(reader: ChunkReader): Promise<Buffer | undefined> {
  const parts: Buffer[] = []
  for (let bytes = 0; bytes <= lineBytesMax; ) {
    const part = await reader.linePart()
    if (part === undefined) break
    append(parts, part)
    bytes += part.length
    if (endsLine(part)) break
  }
  return parts.length > 1 ? Buffer.concat(parts) : parts[0]
}

function withoutMark(start: Buffer | undefined): Buffer | undefined {
  return start?.toString('utf8', 0, 3) === '\ufeff' ? start.subarray(3) : start
}

/** A line of events may also end in CR or in CR LF, whose bytes can arrive apart. */
async function* withLineFeeds(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const [cr, lf] = [0x0d, 0x0a]
  let last: number | undefined
  for await (const chunk of chunks) {
    const rest = last === cr && chunk[0] === lf ? chunk.subarray(1) : chunk
    last = chunk.at(-1)
    if (rest.length === 0) continue
    yield rest.includes(cr)
      ? Buffer.from(rest.toString('latin1').replace(/\r\n?/g, '\n'), 'latin1')
      : rest
  }
}
