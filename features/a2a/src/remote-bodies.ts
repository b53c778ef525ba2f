// Checks what an agent elsewhere sends before the SDK parses it: whole bodies, and the events of
// a stream (HTML §9.2, server-sent events).

import { isJsonTooDeep, utf8Decode } from '@myelin/base'
import { readHttpBody } from '@myelin/base/http'
import { GatewayError } from '@myelin/gateway'
import { inexactNumber } from './exact-numbers.ts'
import { answerBytesMax } from './limits.ts'

/** Rejects for an answer that is too long or too deep, or whose data would change. */
export async function limitedText(response: Response): Promise<string | null> {
  if (response.body === null) return null
  const bytes = await readHttpBody(response.body, answerBytesMax)
  if (bytes === undefined) throw remoteError('its answer is too long')
  // Only the page of an error may have another charset.
  const text = response.ok ? utf8Decode(bytes) : new TextDecoder().decode(bytes)
  if (text === undefined) throw remoteError('its answer is not UTF-8')
  checkJson(text)
  return text
}

/** Passes on whole events, and fails at the first one that `limitedText` would refuse. */
export function limitedEvents(body: NonNullable<Response['body']>): ReadableStream<Uint8Array> {
  let rest = ''
  const checked = (event: string): string => {
    const lines = event.split('\n').filter((line) => line.startsWith('data:'))
    checkJson(lines.map((line) => line.slice('data:'.length)).join('\n'))
    return `${event}\n\n`
  }
  const checking = new TransformStream<string, string>({
    transform: (text, events) => {
      const whole = `${rest}${text}`.split(/\n\r?\n/)
      rest = whole.pop() ?? ''
      for (const event of whole) events.enqueue(checked(event))
      if (rest.length > answerBytesMax) throw remoteError('its answer is too long')
    },
    flush: (events) => events.enqueue(checked(rest)),
  })
  return body
    .pipeThrough(new TextDecoderStream('utf-8', { fatal: true }))
    .pipeThrough(checking)
    .pipeThrough(new TextEncoderStream())
}

export function remoteError(problem: string, cause?: unknown): GatewayError {
  const message = `the A2A agent did not answer: ${problem}`
  return new GatewayError('GATEWAY_REMOTE', message, { cause, kind: 'recoverable' })
}

function checkJson(text: string): void {
  if (isJsonTooDeep(text)) throw remoteError('its answer is nested too deeply')
  const inexact = inexactNumber(text, 'data')
  if (inexact !== undefined) throw remoteError(`in its answer, ${inexact}`)
}
