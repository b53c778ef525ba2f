// Prints the answer to a request.

import { type Output, payloadLine, printable, showPayload } from '@myelin/command'
import type { ControlMethods } from '@myelin/node'

export const answerDetails =
  'In a pipe, an answer of bytes is written as it is. With --json, the answer is an object with from, type, payload and encoding (text, base64 or json).'

export function printAnswer(output: Output, answer: ControlMethods['request']['result']): void {
  const bytes = answer.payload
  const shown = showPayload(answer.type, bytes)
  const line = () => printable(payloadLine(shown), bytes.length * 4)
  if (output.isJson || shown.encoding === 'json')
    output.result({ from: answer.from, type: answer.type, ...shown }, () => [line()])
  else output.bytes(bytes, line)
}
