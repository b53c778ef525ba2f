// Conversations as jobs. The job of a turn has all earlier messages as its input, so the last turn is the whole
// conversation, and the others are deleted. Its labels say whose it is.

import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { Job, JobError, type JobStatus } from '@myelin/jobs'
import type { NodeAgent } from '@myelin/node'
import type { UIMessage, UIMessageChunk } from 'ai'
import type { ChatEvent, ChatSummary, Cursor } from '../protocol.ts'
import type { LiveAnswers } from './live-answers.ts'
import { answerOf, withAnswer } from './messages.ts'
import type { ChatContext } from './turn-handler.ts'

/** Peers that submit or work reach no queue with this prefix. */
export const chatQueue = 'myelin:chat'

/** A user may have chosen the id of an agent as a name, so the two have different labels. */
export type Owner = { readonly user: string } | { readonly peer: AgentId }

export interface Turn {
  readonly job: Job<UIMessage | undefined, UIMessageChunk>
  /** Counts the turns of a conversation. */
  readonly number: number
  /** What has led to the answer. */
  readonly messages: readonly UIMessage[]
}

const pageLength = 1000
const titleLength = 60
const runningMax = 8
/** After a token, those of this time are sent together, in ms. Each message costs a write, and a render of the page. */
const tokenPauseMs = 50
/** How long a stop waits until the answer so far is stored, in ms. */
const flushMsMax = 500

export class Turns {
  readonly #agent: NodeAgent
  readonly #answers: LiveAnswers
  readonly #keepMs: number

  constructor(agent: NodeAgent, answers: LiveAnswers, keepMs: number) {
    this.#answers = answers
    this.#agent = agent
    this.#keepMs = keepMs
  }

  /** The last turn first. Others are there only until their deletion, or if a crash has come before that. */
  async statuses(labels: Owner & { readonly chat?: string }): Promise<JobStatus[]> {
    const { id: at, jobs } = this.#agent
    const all: JobStatus[] = []
    for (let more = true; more; ) {
      const before = all.at(-1)?.id
      const page = await jobs.list({ at, queue: chatQueue, labels, limit: pageLength, before })
      all.push(...page)
      more = page.length === pageLength
    }
    return all.filter(({ submitter }) => submitter === at).sort((a, b) => numberOf(b) - numberOf(a))
  }

  async summaries(owner: Owner): Promise<ChatSummary[]> {
    const byChat = Map.groupBy(await this.statuses(owner), ({ labels }) => labels?.chat ?? '')
    return Array.from(byChat, ([id, [last]]) => ({
      id,
      title: last?.labels?.title ?? '',
      updatedMs: last?.createdMs ?? 0,
    })).sort((a, b) => b.updatedMs - a.updatedMs)
  }

  async open(status: JobStatus): Promise<Turn> {
    const job: Turn['job'] = await this.#agent.jobs.get(status.id, { at: this.#agent.id })
    const { messages } = (await Job.storedInput(job)) as ChatContext
    return { job, number: numberOf(status), messages }
  }

  /** One user must not fill the slots of all. */
  async requireRoom(labels: Owner): Promise<void> {
    const { id: at, jobs } = this.#agent
    const running = await jobs.list({
      at,
      queue: chatQueue,
      labels,
      state: 'running',
      limit: runningMax,
    })
    if (running.length === runningMax)
      throw new Refusal(`${runningMax} of your answers are being written; wait for one of them`)
  }

  async submit(owner: Owner, number: number, context: ChatContext): Promise<Turn> {
    const { chat, messages } = context
    const title = titleOf(messages)
    const job: Turn['job'] = await this.#agent.jobs.submit(chatQueue, context, {
      at: this.#agent.id,
      keepMs: this.#keepMs,
      labels: { ...owner, chat, turn: String(number), ...(title && { title }) },
    })
    return { job, number, messages }
  }

  /** Yields the chunks behind the cursor until the turn has ended. Returns false if they do not make its whole answer. */
  async *follow(
    { job }: Turn,
    cursor: Cursor | undefined,
    given: AbortSignal,
  ): AsyncGenerator<ChatEvent, boolean> {
    let [fence, count] = cursor ?? [undefined, 0]
    let answer = this.#answers.of(job.id)
    let hasEnded = false
    let wake = (): void => {}
    const left = new AbortController()
    using stack = new DisposableStack()
    stack.defer(() => left.abort())
    stack.use(
      this.#answers.watch(job.id, (running) => {
        answer = running
        wake()
      }),
    )
    const ending = job.result({ signal: AbortSignal.any([given, left.signal]) })
    const end = (): void => {
      hasEnded = true
      wake()
    }
    ending.then(end, end)
    for (;;) {
      if (answer !== undefined && answer.fence !== (fence ?? answer.fence)) return false
      if (answer !== undefined && count < answer.chunks.length) {
        const chunks = answer.chunks.slice(count)
        ;[fence, count] = [answer.fence, answer.chunks.length]
        yield { kind: 'chunks', chunks, cursor: [fence, count] }
        if (!hasEnded && chunks.some((chunk) => 'delta' in chunk)) await setTimeout(tokenPauseMs)
      } else if (hasEnded) break
      else await new Promise<void>((resolve) => (wake = resolve))
    }
    await ending
    if (answer !== undefined) yield { kind: 'end' }
    return answer !== undefined
  }

  /** Cancels a turn, and keeps what pages have got of its answer. */
  async stop({ job }: Turn): Promise<void> {
    const signal = AbortSignal.timeout(flushMsMax)
    const store = async (): Promise<void> => {
      const count = (await this.#answers.of(job.id)?.flush()) ?? 0
      if (count > 0)
        for await (const { index } of job.events({ signal })) if (index + 1 >= count) break
    }
    await Promise.race([store().catch(() => {}), once(signal, 'abort')])
    await job.cancel()
  }

  async delete(statuses: readonly JobStatus[]): Promise<void> {
    for (const { id } of statuses.toReversed())
      try {
        const job = await this.#agent.jobs.get(id, { at: this.#agent.id })
        await job.cancel()
        await job.delete()
      } catch (error) {
        if (!hasCode(error, 'JOB_UNKNOWN')) throw error
      }
  }
}

/** The conversation after a turn that has ended. Of an answer that was stopped or has failed, what has come stays. */
export async function messagesAfter({ job, messages }: Turn): Promise<UIMessage[]> {
  try {
    return withAnswer(messages, await job.result())
  } catch (error) {
    if (!hasCode(error, 'JOB_CANCELLED', 'JOB_DEAD')) throw error
  }
  const chunks: UIMessageChunk[] = []
  try {
    for await (const chunk of job) chunks.push(chunk)
  } catch (error) {
    if (!hasCode(error, 'JOB_CANCELLED', 'JOB_DEAD')) throw error
  }
  return withAnswer(messages, await answerOf(messages, chunks))
}

export function hasCode(error: unknown, ...codes: JobError['code'][]): error is JobError {
  return error instanceof JobError && codes.includes(error.code)
}

function numberOf({ labels }: JobStatus): number {
  return Number(labels?.turn)
}

function titleOf([first]: readonly UIMessage[]): string {
  const text = first?.parts.find((part) => part.type === 'text')?.text ?? ''
  const line = text.trimStart().slice(0, titleLength).toWellFormed()
  return line.replace(/[\s\p{Cc}]+/gu, ' ').trim()
}
