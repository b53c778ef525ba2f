// A model whose calls the test answers, and tabs with the `Chat` of React.

import type { TestContext } from 'node:test'
import { Chat } from '@ai-sdk/react'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import type { UIMessage } from 'ai'
import { MockLanguageModelV4 } from 'ai/test'
import { openChat } from '../src/page/index.ts'

type Options = Parameters<MockLanguageModelV4['doStream']>[0]
type Stream = Awaited<ReturnType<MockLanguageModelV4['doStream']>>['stream']
export type ModelPart = Stream extends ReadableStream<infer Part> ? Part : never

export const usage = {
  inputTokens: { total: 1, noCache: 1, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 1, text: 1, reasoning: 0 },
}

/** A text is a token, a promise a pause, and an error ends the stream. */
export type Item = string | Promise<unknown> | Error | { call: string; input: unknown }

/** `script` gets the number of the call, from 1. */
export function scriptedModel(script: (count: number, options: Options) => Item[]) {
  const model: MockLanguageModelV4 = new MockLanguageModelV4({
    doStream: async (options) => {
      const items = script(model.doStreamCalls.length, options)
      return { stream: ReadableStream.from(partsOf(items, options.abortSignal)) }
    },
  })
  return model
}

async function* partsOf(items: Item[], signal?: AbortSignal): AsyncGenerator<ModelPart> {
  const aborted = new Promise((resolve) => signal?.addEventListener('abort', resolve))
  let unified: 'stop' | 'tool-calls' = 'stop'
  const hasText = items.some((item) => typeof item === 'string')
  yield { type: 'response-metadata', timestamp: new Date(7) }
  if (hasText) yield { type: 'text-start', id: 't' }
  for (const item of items) {
    if (typeof item === 'string') yield { type: 'text-delta', id: 't', delta: item }
    else if (item instanceof Promise) await Promise.race([item, aborted])
    else if (item instanceof Error) yield { type: 'error', error: item }
    else {
      unified = 'tool-calls'
      const input = JSON.stringify(item.input)
      yield { type: 'tool-call', toolCallId: 'call_0', toolName: item.call, input }
    }
    signal?.throwIfAborted()
  }
  if (hasText) yield { type: 'text-end', id: 't' }
  yield { type: 'finish', usage, finishReason: { unified, raw: unified } }
}

export const never: Promise<never> = new Promise(() => {})

export { Chat }

export function textsOf({ messages }: Pick<Chat<UIMessage>, 'messages'>): string[] {
  return messages.map(({ parts }) =>
    parts.map((part) => (part.type === 'text' ? part.text : '')).join(''),
  )
}

export async function shows(
  chat: Chat<UIMessage>,
  texts: string[],
  status = 'ready',
): Promise<void> {
  const wanted = JSON.stringify([texts, status])
  const shown = () => JSON.stringify([textsOf(chat), chat.status])
  await eventually(() => shown() === wanted).catch(() => {
    throw new Error(`the chat shows ${shown().slice(0, 500)}, and not ${wanted}`, {
      cause: chat.error,
    })
  })
}

export async function openAgent(t: TestContext, options: CreateAgentOptions = {}) {
  const logger = { log: () => {}, isEnabled: () => false } as never
  const agent = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'], logger, ...options })
  t.after(() => agent.close({ drainMs: 0 }))
  return agent
}

/** A tab of a user. Without one, it is an ordinary peer's. */
export async function openTab(t: TestContext, site: NodeAgent, user?: string, id?: string) {
  const agent = await openAgent(t, { listen: [] })
  const at = await agent.join(await site.invite(user === undefined ? {} : { user }))
  const chat = await openChat(Chat, { agent, at, id })
  t.after(() => chat.dispose())
  return { agent, at, chat }
}
