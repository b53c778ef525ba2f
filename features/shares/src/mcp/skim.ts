// Reads a long line that is passed on unchanged, without decoding its long texts. What a share checks
// for its server is always parsed whole. Pure.

import { idLengthMax } from '../limits.ts'
import { isFields, type Message, type Parsed, parseMessage } from './messages.ts'

const [quote, backslash] = [0x22, 0x5c]
const longBytes = 16 * idLengthMax
/** Like the text that it stands for, it is no id and no name. */
const standIn = Buffer.alloc(idLengthMax + 1, '.')
const contentKeys = ['content', 'contents', 'structuredContent', 'isError', 'resultType', '_meta']

/** A message for which `passesUnchanged` holds may lack its long texts. */
export function skimMessage(line: Buffer, passesUnchanged: (message: Message) => boolean): Parsed {
  const short = line.length > longBytes && line.at(-1) === 0x0a ? withoutLongTexts(line) : line
  const skimmed = parseMessage(short)
  const isEnough = short === line || (skimmed.ok && passesUnchanged(skimmed.value))
  return isEnough ? skimmed : parseMessage(line)
}

export function isToolCall({ method }: Message): boolean {
  return method === 'tools/call'
}

/** No filter changes such a result. */
export function isContent({ result }: Message): boolean {
  return isFields(result) && Object.keys(result).every((key) => contentKeys.includes(key))
}

function withoutLongTexts(line: Buffer): Buffer {
  const parts: Buffer[] = []
  let kept = 0
  for (let start = line.indexOf(quote), end = 0; start >= 0; start = line.indexOf(quote, end + 1)) {
    end = line.indexOf(quote, start + 1)
    while (end >= 0 && isEscaped(line, end)) end = line.indexOf(quote, end + 1)
    if (end < 0) return line
    if (end - start < longBytes) continue
    parts.push(line.subarray(kept, start + 1), standIn)
    kept = end
  }
  return kept === 0 ? line : Buffer.concat([...parts, line.subarray(kept)])
}

function isEscaped(line: Buffer, at: number): boolean {
  let first = at
  while (line[first - 1] === backslash) first -= 1
  return (at - first) % 2 === 1
}
