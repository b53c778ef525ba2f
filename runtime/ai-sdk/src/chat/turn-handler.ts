// The job that gives one answer. Its result is the whole message. Its parts are chunks of the AI SDK's stream, of which
// a message is made if it ends in another way.

import { kib } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { JobError, type RunningJob } from '@myelin/jobs'
import {
  convertToModelMessages,
  ToolLoopAgent,
  type ToolLoopAgentSettings,
  type ToolSet,
  toUIMessageStream,
  type UIMessage,
  type UIMessageChunk,
} from 'ai'
import { durable } from '../steps/durable.ts'
import type { LiveAnswer, LiveAnswers } from './live-answers.ts'
import { answerOf, joined, withoutOpenCalls } from './messages.ts'

/** Whose turn it is. This is the input of the turn's job. */
export interface ChatContext {
  /** The id that the site has given to `invite`. For a peer that is no visitor, it is `peer:` and its agent id. */
  readonly user: string
  /** The agent of the page. */
  readonly from: AgentId
  /** The id of the conversation among those of its user. */
  readonly chat: string
  readonly messages: readonly UIMessage[]
  /** What the page has passed as `body`. Nothing has checked it. */
  readonly body: unknown
}

export type ChatSettings<Tools extends ToolSet> = ToolLoopAgentSettings<never, Tools>

export type SettingsSource<Tools extends ToolSet> =
  | ChatSettings<Tools>
  | ((context: ChatContext) => ChatSettings<Tools> | PromiseLike<ChatSettings<Tools>>)

/** Half of the limit of a job, because MessagePack can be longer than JSON. */
const partBytesMax = 512 * kib

export async function* answerTurn(
  job: RunningJob<ChatContext>,
  source: SettingsSource<ToolSet>,
  answers: LiveAnswers,
): AsyncGenerator<UIMessageChunk, UIMessage | undefined> {
  let due = Promise.withResolvers<void>()
  let flushed = Promise.withResolvers<number>()
  let isOver = false
  const flush = (): Promise<number> => {
    due.resolve()
    return flushed.promise
  }
  const answer: LiveAnswer = { fence: job.fence, chunks: [], flush }
  using running = answers.begin(job.id, answer)
  job.signal.addEventListener('abort', () => running[Symbol.dispose]())
  const generating = generate(job, source, (chunk) => {
    answers.add(job.id, answer, chunk)
    if (hasEffect(chunk)) due.resolve()
  })
  const end = (): void => {
    isOver = true
    due.resolve()
  }
  generating.then(end, end)
  for (let [read, count, isLast] = [0, 0, false]; !isLast; ) {
    await due.promise
    const waiting = flushed
    const parts = joined(answer.chunks.slice(read)).flatMap(storable)
    ;[due, flushed] = [Promise.withResolvers(), Promise.withResolvers()]
    ;[read, count, isLast] = [answer.chunks.length, count + parts.length, isOver]
    yield* parts
    waiting.resolve(count)
  }
  await generating
  return await answerOf(job.input.messages, answer.chunks)
}

/** The conversation has to show a tool that has run, however its turn ends. */
function hasEffect(chunk: UIMessageChunk): boolean {
  return chunk.type.startsWith('tool-output') && !('preliminary' in chunk && chunk.preliminary)
}

/** A chunk that fits no part is still in the result of a turn that ends well. */
function storable(chunk: UIMessageChunk): UIMessageChunk | [] {
  const json = JSON.stringify(chunk)
  if (Buffer.byteLength(json) < partBytesMax) return JSON.parse(json)
  if (chunk.type !== 'tool-output-available') return []
  const errorText = 'The tool has run, but its result was too large to keep.'
  return { type: 'tool-output-error', toolCallId: chunk.toolCallId, errorText }
}

async function generate(
  job: RunningJob<ChatContext>,
  source: SettingsSource<ToolSet>,
  add: (chunk: UIMessageChunk) => void,
): Promise<void> {
  const { messages } = job.input
  const settings = durable(job, typeof source === 'function' ? await source(job.input) : source)
  const { tools = {}, abortSignal } = settings
  const last = messages.at(-1)
  const messageId = last?.role === 'assistant' ? last.id : job.id
  let failure: unknown
  const onError = (event: { error: unknown }): PromiseLike<void> | void => {
    failure = event.error
    return settings.onError?.(event)
  }
  try {
    const options = { tools, ignoreIncompleteToolCalls: true }
    const prompt = await convertToModelMessages(withoutOpenCalls(messages), options)
    const { stream } = await new ToolLoopAgent({ ...settings, onError }).stream({
      prompt,
      abortSignal,
    })
    for await (const chunk of toUIMessageStream({ stream, tools, sendSources: true })) {
      if (chunk.type === 'error') throw failure ?? new Error(chunk.errorText)
      if (chunk.type === 'abort') throw new Refusal(`the answer was aborted: ${chunk.reason}`)
      add(chunk.type === 'start' ? { ...chunk, messageId } : chunk)
    }
  } catch (cause) {
    abortSignal.throwIfAborted()
    // A worker reports an error, but no refusal. A step that has failed for good ends the job, also as a cause.
    // The steps have had their attempts, so another one of the job would change nothing.
    const error = new Error(`no answer in the conversation "${job.input.chat}"`, { cause })
    if (cause instanceof JobError) throw error
    await job.step('failure', () => Promise.reject(error), { attempts: 1 })
  }
}
