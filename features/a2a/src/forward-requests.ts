// Answers the requests of peers with an A2A agent elsewhere. Each peer has a conversation of its
// own with it. A request cannot say which question it answers, so it continues a task only if that
// is the only one that it can mean.

import { RecentMap, utf8Decode, utf8Encode } from '@myelin/base'
import { type Agent, Refusal } from '@myelin/fabric'
import { GatewayError } from '@myelin/gateway'
import type { AgentId } from '@myelin/identity'
import { conversationsMax } from './limits.ts'
import type { RemoteAgent } from './remote-agent.ts'

interface Conversation {
  contextId: string
  /** The tasks that have asked the peer something since its last request. */
  readonly asking: { readonly contextId: string; readonly taskId: string }[]
  underWay: number
}

/** Handles requests of the type `data`, whose payload is text, until disposed. */
export function forwardRequests(
  agent: Pick<Agent, 'handle'>,
  remote: Pick<RemoteAgent, 'ask'>,
  signal: AbortSignal,
): Disposable {
  const conversations = new RecentMap<AgentId, Conversation>(conversationsMax)
  return agent.handle('data', async ({ from, payload, signal: cancelled }) => {
    const text = utf8Decode(payload)
    if (text === undefined) throw new Refusal('this agent takes text in UTF-8')
    const conversation = conversations.take(from, () => ({
      contextId: '',
      asking: [],
      underWay: 0,
    }))
    const { contextId } = conversation
    const [asking, ...others] = conversation.asking.splice(0)
    const isClear = others.length === 0 && conversation.underWay === 0
    conversation.underWay += 1
    try {
      const answer = await remote.ask(text, {
        ...((isClear && asking) || { contextId }),
        signal: AbortSignal.any([signal, cancelled]),
      })
      conversation.contextId = answer.contextId || contextId
      if (answer.taskId !== '' && !cancelled.aborted)
        conversation.asking.push({ contextId: answer.contextId, taskId: answer.taskId })
      return answer.bytes ?? utf8Encode(answer.text)
    } catch (error) {
      // What cannot be continued begins anew.
      if (!cancelled.aborted && conversation.underWay === 1) conversation.contextId = ''
      if (error instanceof GatewayError) throw new Refusal(error.message)
      throw error
    } finally {
      conversation.underWay -= 1
    }
  })
}
