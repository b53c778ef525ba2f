// The assistants that connect over HTTP. The protocol has no connection that would tell when
// an assistant leaves, so it is closed when it has not called for some time.

import type { Clock, Timer } from '@myelin/base'
import type { Assistant } from '../../assistant.ts'
import { Cancellations } from '../mcp/cancellations.ts'
import { HandedLetters } from '../mcp/handed-letters.ts'
import { mcpIdleMs } from './limits.ts'
import type { McpNewcomer, McpToken } from './mcp-tokens.ts'

/** The place of one assistant while it calls. */
export interface Visit {
  readonly handed: HandedLetters
  readonly cancellations: Cancellations
  assistant(): Promise<Assistant>
}

interface VisitEntry extends Visit {
  joined: Promise<Assistant> | undefined
  calls: number
  timer: Timer | undefined
}

export class McpAssistants implements AsyncDisposable {
  readonly #join: (newcomer: McpNewcomer) => Promise<Assistant>
  readonly #clock: Clock
  /** By the hash of the token, so a new token never continues the visit of an old one. */
  readonly #visits = new Map<string, VisitEntry>()

  constructor(join: (newcomer: McpNewcomer) => Promise<Assistant>, clock: Clock) {
    this.#join = join
    this.#clock = clock
  }

  /** Begins a call. Dispose the result when the call has ended. */
  enter(token: McpToken): Disposable {
    const visit = this.#visits.get(token.hash) ?? this.#open(token)
    visit.calls += 1
    visit.timer?.cancel()
    return {
      [Symbol.dispose]: () => {
        visit.calls -= 1
        if (visit.calls > 0) return
        visit.timer = this.#clock.setTimer(mcpIdleMs, () => void this.close(token.hash))
      },
    }
  }

  /** The assistant of a call that has begun. */
  get(hash: string): Visit | undefined {
    return this.#visits.get(hash)
  }

  async close(hash: string): Promise<void> {
    const visit = this.#visits.get(hash)
    this.#visits.delete(hash)
    visit?.timer?.cancel()
    visit?.handed[Symbol.dispose]()
    const assistant = await visit?.joined?.catch(() => undefined)
    await assistant?.[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const hash of [...this.#visits.keys()]) await this.close(hash)
  }

  #open({ name, client, project, hash }: McpToken): VisitEntry {
    const visit: VisitEntry = {
      handed: new HandedLetters(this.#clock),
      cancellations: new Cancellations(),
      joined: undefined,
      calls: 0,
      timer: undefined,
      assistant: () => {
        visit.joined ??= this.#join({ name, client, project }).catch((error) => {
          // The next call tries again.
          visit.joined = undefined
          throw error
        })
        return visit.joined
      },
    }
    this.#visits.set(hash, visit)
    return visit
  }
}
