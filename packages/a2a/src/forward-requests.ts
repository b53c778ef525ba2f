// Answers the requests of peers with an A2A agent elsewhere. Each peer has a conversation of its
// own with it.

import { RecentMap, utf8Decode, utf8Encode } from '@myelin/base'
import { type Agent, Refusal } from '@myelin/fabric'
import { GatewayError } from '@myelin/gateway'
import type { AgentId } from '@myelin/identity'
import { conversationsMax } from './limits.ts'
import type { RemoteAgent, RemoteAnswer } from './remote-agent.ts'

/** Handles requests of the type `data`, whose payload is text, until disposed. */
export function forwardRequests(
  agent: Pick<Agent, 'handle'>,
  remote: Pick<RemoteAgent, 'ask'>,
  signal: AbortSignal,
): Disposable {
  const conversations = new RecentMap<AgentId, { last: RemoteAnswer | undefined }>(conversationsMax)
  return agent.handle('data', async ({ from, payload, signal: cancelled }) => {
    const text = utf8Decode(payload)
    if (text === undefined) throw new Refusal('this agent takes text in UTF-8')
    const conversation = conversations.take(from, () => ({ last: undefined }))
    try {
      const answer = await remote.ask(text, {
        ...conversation.last,
        signal: AbortSignal.any([signal, cancelled]),
      })
      conversation.last = answer
      return utf8Encode(answer.text)
    } catch (error) {
      // What cannot be continued begins anew.
      if (!cancelled.aborted) conversation.last = undefined
      if (error instanceof GatewayError) throw new Refusal(error.message)
      throw error
    }
  })
}
