// The messages of a conversation: what an answer's chunks add to them, and what a page may change.

import { Refusal } from '@myelin/fabric'
import {
  isToolUIPart,
  readUIMessageStream,
  safeValidateUIMessages,
  type UIMessage,
  type UIMessageChunk,
} from 'ai'
import type { Change } from '../protocol.ts'

type Part = UIMessage['parts'][number]

/** The message that the chunks make, or make of the last one. Undefined if it has no content. */
export async function answerOf(
  messages: readonly UIMessage[],
  chunks: readonly UIMessageChunk[],
): Promise<UIMessage | undefined> {
  const last = messages.at(-1)
  const begun = last?.role === 'assistant' ? { message: structuredClone(last) } : {}
  const stream = ReadableStream.from(joined(chunks))
  let answer: UIMessage | undefined
  for await (answer of readUIMessageStream({ ...begun, stream }));
  return answer?.parts.some(({ type }) => type !== 'step-start') ? answer : undefined
}

/** Chunks that make the same message: a run of deltas becomes one, and a tool keeps its last result. */
export function joined(chunks: readonly UIMessageChunk[]): UIMessageChunk[] {
  const all: UIMessageChunk[] = []
  for (const chunk of chunks) {
    const last = all.at(-1)
    if (last?.type !== chunk.type) all.push(chunk)
    else if ('delta' in last && 'delta' in chunk && last.id === chunk.id)
      all[all.length - 1] = { ...last, ...chunk, delta: last.delta + chunk.delta }
    else if (
      'preliminary' in last &&
      last.preliminary &&
      'output' in chunk &&
      last.toolCallId === chunk.toolCallId
    )
      all[all.length - 1] = chunk
    else all.push(chunk)
  }
  return all
}

export function withAnswer(
  messages: readonly UIMessage[],
  answer: UIMessage | undefined,
): UIMessage[] {
  if (answer === undefined) return [...messages]
  return [...(messages.at(-1)?.role === 'assistant' ? messages.slice(0, -1) : messages), answer]
}

/** For the model, the calls that earlier answers have left open are errors. It would otherwise not know of them, or run them. */
export function withoutOpenCalls(messages: readonly UIMessage[]): UIMessage[] {
  return messages.map((message, at) =>
    at === messages.length - 1 ? message : { ...message, parts: message.parts.map(closed) },
  )
}

function closed(part: Part): Part {
  if (!isToolUIPart(part)) return part
  if (part.state === 'approval-responded' && !part.approval.approved)
    return { ...part, state: 'output-denied' } as Part
  const isOpen =
    part.state === 'input-available' ||
    part.state === 'approval-responded' ||
    (part.state === 'output-available' && part.preliminary === true)
  if (!isOpen || part.providerExecuted) return part
  const errorText =
    'The answer was stopped before this call had a result. It may have had its effect.'
  return { ...part, state: 'output-error', output: undefined, errorText } as Part
}

/** Refuses a change with messages that are malformed, or that a page may not write. */
export async function checkMessages(change: Exclude<Change, { kind: 'stop' }>): Promise<void> {
  const messages = change.kind === 'continue' ? [change.answer] : change.messages
  // The error of the SDK would quote the messages.
  if (!(await safeValidateUIMessages({ messages })).success)
    throw new Refusal('a message is empty, or no UIMessage of the AI SDK')
  const isOwn = ({ role, parts }: UIMessage): boolean =>
    role === 'user' && !parts.some(isToolUIPart)
  if (change.kind !== 'continue' && !messages.every(isOwn))
    throw new Refusal('a page can only send messages of the user')
  // It would make every later turn fail.
  if (
    messages.some(({ parts }) =>
      parts.some((part) => part.type === 'file' && !URL.canParse(part.url)),
    )
  )
    throw new Refusal('the URL of a file is malformed')
}

/** The stored answer with the decisions of the page's copy. Undefined if that has none which are still open. */
export function withDecisions(stored: UIMessage, copy: UIMessage): UIMessage | undefined {
  const parts = stored.parts.map((part, at) => decided(part, copy.parts[at]) ?? part)
  return parts.some((part, at) => part !== stored.parts[at]) ? { ...stored, parts } : undefined
}

function decided(part: Part, copy: Part | undefined): Part | undefined {
  if (!isToolUIPart(part) || copy === undefined || !isToolUIPart(copy)) return undefined
  if (part.toolCallId !== copy.toolCallId) return undefined
  if (part.state === 'approval-requested' && copy.state === 'approval-responded') {
    const { id, approved, reason } = copy.approval
    const approval = { ...part.approval, approved, ...(reason !== undefined && { reason }) }
    return id === approval.id ? ({ ...part, state: copy.state, approval } as Part) : undefined
  }
  if (part.state !== 'input-available' || part.providerExecuted) return undefined
  if (copy.state === 'output-available')
    return { ...part, state: copy.state, output: copy.output } as Part
  if (copy.state !== 'output-error') return undefined
  return { ...part, state: copy.state, errorText: copy.errorText } as Part
}
