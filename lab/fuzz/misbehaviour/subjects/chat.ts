// The agent serves chats, and Ben has a conversation. Faulty peers send changed requests that name the same chat.

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import type { UIMessage } from 'ai'
import { MockLanguageModelV4 } from 'ai/test'
import { serveChat } from '../../../../runtime/ai-sdk/src/index.ts'
import {
  type ChatEvent,
  type ChatRequest,
  chatType,
  registerChatType,
} from '../../../../runtime/ai-sdk/src/protocol.ts'
import type { Actor } from '../scene.ts'
import { answerMs, inTheEnd, type OpenSubject, type Send } from '../subject.ts'

/** The program that calls `serveChat` owns this type. */
export { chatType }

const chat = 'plans'

function messagesOf(text: string): UIMessage[] {
  return [{ id: 'first', role: 'user', parts: [{ type: 'text', text }] }]
}

const model = new MockLanguageModelV4({
  doStream: async () => ({
    stream: ReadableStream.from([
      { type: 'text-start', id: 'text' },
      { type: 'text-delta', id: 'text', delta: 'noted' },
      { type: 'text-end', id: 'text' },
      {
        type: 'finish',
        finishReason: { unified: 'stop', raw: 'stop' },
        usage: {
          inputTokens: { total: 1, noCache: 1, cacheRead: 0, cacheWrite: 0 },
          outputTokens: { total: 1, text: 1, reasoning: 0 },
        },
      },
    ] as const),
  }),
})

const messages = messagesOf('hello')
const answer: UIMessage = { id: 'second', role: 'assistant', parts: [] }
const samples: readonly ChatRequest[] = [
  { call: 'list' },
  { call: 'delete', chat },
  { call: 'watch', chat, seen: { turn: 'a', cursor: [1, 1], isEnded: false } },
  { call: 'watch', chat, change: { kind: 'append', messages } },
  { call: 'watch', chat, change: { kind: 'replace', turn: 'a', after: 'first', messages } },
  { call: 'watch', chat, change: { kind: 'continue', turn: 'a', answer } },
  { call: 'watch', chat, change: { kind: 'stop', turn: 'a' } },
]

export const openChat: OpenSubject = async (scene) => {
  const { ben } = scene.cast
  const serve = (agent: Actor) => void serveChat(agent, { model })
  scene.preparations.push(serve)
  serve(scene.agent)
  for (const agent of Object.values(scene.cast)) registerChatType(agent.types)
  for (const sample of samples) scene.wiretap.add(chatType, utf8Encode(JSON.stringify(sample)))
  const secret = scene.wiretap.secret('question', (id) => [scene.agent.id, ben.id].includes(id))
  const firstEvent = async (request: ChatRequest): Promise<ChatEvent | undefined> => {
    for await (const event of ben.requestStream(scene.agent.id, chatType, request))
      return event.payload as ChatEvent
    return undefined
  }
  await firstEvent({
    call: 'watch',
    chat,
    change: { kind: 'append', messages: messagesOf(secret) },
  })
  const check = () =>
    inTheEnd('the conversation', async () => {
      const snapshot = await firstEvent({ call: 'watch', chat })
      assert.ok(snapshot?.kind === 'snapshot')
      const texts = snapshot.messages
        .flatMap(({ parts }) => parts)
        .flatMap((part) => (part.type === 'text' ? [part.text] : []))
      assert.deepEqual(texts, [secret, 'noted'])
    })
  await check()
  // Only a streamed request reaches a conversation.
  const send: Send = async ({ agent }) => {
    const request = scene.twister.value(scene.random.pick(samples))
    const signal = AbortSignal.timeout(answerMs)
    for await (const _ of agent.requestStream(scene.agent.id, chatType, request, { signal }));
  }
  return { generators: [{ target: `streamed ${chatType}`, weight: 10, send }], check }
}
