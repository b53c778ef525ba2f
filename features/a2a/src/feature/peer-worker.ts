// Serves a peer as an A2A agent. Each message is a request to its handler, whose values stream as
// the artifact `answer`.

import { UnsupportedOperationError } from '@a2a-js/sdk/errors'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentCalls } from '@myelin/command'
import { conversationOf } from '../conversation.ts'
import { requireReadable } from '../part-text.ts'
import { TaskOutput } from '../task-output.ts'
import type { A2aWorker, Turn } from '../turn.ts'

/** A task can take a while. */
const answerMs = 3_600_000

export interface PeerMethods {
  'request-stream': {
    params: Readonly<Record<'to' | 'type', string>> & {
      readonly payload: Uint8Array
      readonly isCustom: boolean
      readonly timeoutMs: number
    }
    result: AsyncIterable<{ readonly payload: Uint8Array }>
  }
}

export interface PeerWorkerParts {
  /** The type of the requests to peers. */
  readonly type: string
  /** Whether handlers get an `A2aConversation` in place of the message alone. */
  readonly withHistory: boolean
  readonly connect: () => Promise<AgentCalls<PeerMethods>>
}

export function peerWorker(to: string, parts: PeerWorkerParts): A2aWorker {
  const { type, withHistory, connect } = parts
  const asking = new Map<string, AbortController>()
  const ask = async (turn: Turn, signal: AbortSignal): Promise<void> => {
    const payload = utf8Encode(withHistory ? JSON.stringify(conversationOf(turn)) : turn.text)
    await using calls = await connect()
    signal.throwIfAborted()
    const isCustom = !['data', 'echo'].includes(type)
    const request = { to, type, payload, isCustom, timeoutMs: answerMs }
    using output = new TaskOutput(turn, 'answer')
    try {
      for await (const { payload: bytes } of await calls.follow('request-stream', request, signal))
        output.add(utf8Decode(bytes) ?? bytes)
    } finally {
      output.store(true)
    }
    turn.complete()
  }
  return {
    check: (message, task) => {
      // The answer to either message would end the task.
      if (task !== undefined)
        throw new UnsupportedOperationError('a request has one message; begin another task')
      requireReadable(message.parts)
    },
    receive: async (turn) => {
      const stop = new AbortController()
      asking.set(turn.id, stop)
      try {
        turn.begin()
        await ask(turn, stop.signal)
      } catch (error) {
        if (!stop.signal.aborted) throw error
      } finally {
        asking.delete(turn.id)
      }
    },
    cancel: async ({ id }) => asking.get(id)?.abort(new Error('the task was cancelled')),
  }
}
