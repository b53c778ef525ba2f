// Requests to members that wait for their answers.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { transferBytesPerMs } from '../membership/limits.ts'
import type { Draft, RoutingMessage } from './message.ts'

export interface RequestsParts {
  readonly clock: Clock
  readonly timeoutMs: number
  progress(agent: AgentId): number
  say(to: AgentId, draft: Draft): void
}

/** Gets undefined if the member has not answered. */
export type Answered = (answer: RoutingMessage | undefined) => void

interface Request {
  readonly draft: Draft & { readonly number: number }
  readonly isDirect: boolean
  readonly answered: Answered
  timer?: Timer
  isRepeated: boolean
}

export class Requests {
  readonly #parts: RequestsParts
  readonly #waiting = new Map<AgentId, readonly Request[]>()
  #number = 0
  #isClosed = false

  constructor(parts: RequestsParts) {
    this.#parts = parts
  }

  /** `isDirect` says that the member can be called at its own addresses or not at all. */
  ask(to: AgentId, draft: Draft, isDirect: boolean, answered: Answered): void {
    if (this.#isClosed) return
    this.#number = (this.#number + 1) >>> 0
    const numbered = { ...draft, number: this.#number }
    const request: Request = { draft: numbered, isDirect, answered, isRepeated: false }
    this.#waiting.set(to, [...(this.#waiting.get(to) ?? []), request])
    this.#wait(to, request)
    this.#parts.say(to, numbered)
  }

  isAsking(agent: AgentId): boolean {
    return this.#waiting.has(agent)
  }

  isAskingDirectly(agent: AgentId): boolean {
    return this.#waiting.get(agent)?.some(({ isDirect }) => isDirect) === true
  }

  /** Returns the request that an answer belongs to. */
  requestOf(from: AgentId, number: number): Draft | undefined {
    return this.#find(from, number)?.draft
  }

  answered(from: AgentId, answer: RoutingMessage): void {
    const request = this.#find(from, answer.number)
    if (request !== undefined) this.#end(from, request, answer)
  }

  /** A session that ends may take a request or its answer with it. */
  disconnected(agent: AgentId): void {
    for (const request of this.#waiting.get(agent) ?? []) {
      if (request.isRepeated) continue
      request.isRepeated = true
      this.#parts.say(agent, request.draft)
    }
  }

  unreachable(agent: AgentId): void {
    for (const request of this.#waiting.get(agent) ?? []) this.#end(agent, request, undefined)
  }

  close(): void {
    this.#isClosed = true
    for (const { timer } of [...this.#waiting.values()].flat()) timer?.cancel()
    this.#waiting.clear()
  }

  #find(agent: AgentId, number: number): Request | undefined {
    return this.#waiting.get(agent)?.find(({ draft }) => draft.number === number)
  }

  #wait(to: AgentId, request: Request): void {
    const { clock, timeoutMs, progress } = this.#parts
    const [bytes, dueMs] = [progress(to), clock.monotonicMs() + timeoutMs]
    request.timer = clock.setTimer(timeoutMs, () => {
      // The answer may wait behind a transfer, or this process was asleep and has not read it yet.
      const isBusy = progress(to) - bytes > transferBytesPerMs * timeoutMs
      if (isBusy || clock.monotonicMs() - dueMs > timeoutMs / 4) this.#wait(to, request)
      else this.#end(to, request, undefined)
    })
  }

  #end(agent: AgentId, request: Request, answer: RoutingMessage | undefined): void {
    request.timer?.cancel()
    const others = (this.#waiting.get(agent) ?? []).filter((other) => other !== request)
    if (others.length > 0) this.#waiting.set(agent, others)
    else this.#waiting.delete(agent)
    request.answered(answer)
  }
}
