// The job that gives one answer. Its parts are the chunks of the AI SDK's stream, and its result is the whole message.

import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { RunningJob } from '@myelin/jobs'
import {
  AISDKError,
  convertToModelMessages,
  isToolUIPart,
  ToolLoopAgent,
  type ToolLoopAgentSettings,
  type ToolSet,
  toUIMessageStream,
  type UIMessage,
  type UIMessageChunk,
} from 'ai'
import { durable } from '../steps/durable.ts'
import { answerOf } from './messages.ts'

/** Whose turn it is. This is the input of the turn's job. */
export interface ChatContext {
  /** The id that the site has given to `invite`. Undefined for a peer that is no visitor. */
  readonly user: string | undefined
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

export async function* answerTurn(
  job: RunningJob<ChatContext>,
  source: SettingsSource<ToolSet>,
): AsyncGenerator<UIMessageChunk, UIMessage | undefined> {
  const { messages } = job.input
  const settings = durable(job, typeof source === 'function' ? await source(job.input) : source)
  const { tools = {}, abortSignal } = settings
  const last = messages.at(-1)
  const messageId = last?.role === 'assistant' ? last.id : job.id
  const chunks: UIMessageChunk[] = []
  let failure: unknown
  try {
    const options = { tools, ignoreIncompleteToolCalls: true }
    const prompt = await convertToModelMessages(messages.map(withoutUnrunCalls), options)
    const onError = (event: { error: unknown }): PromiseLike<void> | void => {
      failure = event.error
      return settings.onError?.(event)
    }
    const { stream } = await new ToolLoopAgent({ ...settings, onError }).stream({
      prompt,
      abortSignal,
    })
    for await (const given of toUIMessageStream({ stream, tools, sendSources: true })) {
      if (given.type === 'error') throw failure ?? new Error(given.errorText)
      if (given.type === 'abort') throw new Refusal(`the answer was aborted: ${given.reason}`)
      const chunk = given.type === 'start' ? { ...given, messageId } : given
      chunks.push(chunk)
      yield chunk
    }
  } catch (cause) {
    abortSignal.throwIfAborted()
    // A worker reports an error, but no refusal. A step that has failed for good, or is its cause, ends the job.
    const error = new Error(`no answer in the conversation "${job.input.chat}"`, { cause })
    if (!AISDKError.isInstance(cause)) throw error
    return await job.step('failure', () => Promise.reject(error), { attempts: 1 })
  }
  return await answerOf(messages, chunks)
}

/** A call that was approved and then stopped has no result, and must not run in a later turn. */
function withoutUnrunCalls(message: UIMessage, at: number, all: readonly UIMessage[]): UIMessage {
  if (at === all.length - 1) return message
  const parts = message.parts.filter(
    (part) => !isToolUIPart(part) || part.state !== 'approval-responded',
  )
  return { ...message, parts }
}
