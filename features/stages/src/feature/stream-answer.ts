// Asks a chat server of this agent for a streamed answer.

import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { createInterface } from 'node:readline'
import { NodeError } from '@myelin/feature'
import type { ChatModel } from '@myelin/shares/feature'

/** Resolves with the reason for the answer's end. */
export async function streamAnswer(
  { url, model, key }: ChatModel,
  asked: object,
  signal: AbortSignal,
  take: (text: string) => void,
): Promise<string> {
  const headers = { authorization: `Bearer ${await key()}` }
  // The global agent could send the key and the text to a proxy.
  const options = { method: 'POST', headers, signal, agent: new Agent() }
  const sent = request(`${url}/chat/completions`, options).on('error', () => {})
  sent.end(JSON.stringify({ ...asked, model, stream: true }))
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  // A refusal is one line of JSON, as each event is.
  for await (const line of createInterface({ input: response })) {
    if (line === '') continue
    const { error, choices: [choice] = [] } = JSON.parse(line.replace(/^data: /, ''))
    if (error) throw failure(error.message)
    take(choice.delta.content ?? '')
    if (choice.finish_reason) {
      response.resume()
      return choice.finish_reason
    }
  }
  throw failure('the chat server has ended')
}

function failure(message: string): NodeError {
  return new NodeError('NODE_FEATURE', message, { kind: 'recoverable' })
}
