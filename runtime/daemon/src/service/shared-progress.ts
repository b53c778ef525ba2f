// How far agents are with long work, such as a training. They publish it under a topic, so whoever
// wants to know only has to be connected.

import { RecentMap } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { StatusUpdate } from '@myelin/wire'

/** The topic, on which agents publish messages of the type `status-update`. */
export const progressTopic = 'myelin/progress'

/** What an agent has last said about one piece of work. */
export interface SharedProgress {
  readonly agent: AgentId
  /** Names the work at its agent. */
  readonly work: string
  readonly state: StatusUpdate['state']
  readonly detail: string
  /** From 0 to 1. */
  readonly progress: number
  readonly atMs: number
}

const worksMax = 100
/** Agents that have said nothing for this long are left out. */
const freshMs = 3_600_000

/** Tells connected agents that subscribe. Failures do not matter, because the next one follows. */
export async function shareProgress(
  agent: Pick<Agent, 'topics'>,
  status: StatusUpdate,
): Promise<void> {
  const options = { type: 'status-update', ifUnheard: 'ignore' } as const
  await agent.topics.publish(progressTopic, status, options).catch(() => {})
}

export class ProgressBoard implements Disposable {
  readonly #works = new RecentMap<string, SharedProgress>(worksMax)
  readonly #subscription: Disposable

  constructor(agent: Pick<Agent, 'topics'>, wallMs: () => number) {
    this.#subscription = agent.topics.subscribe<StatusUpdate>(progressTopic, (message) => {
      if (message.type !== 'status-update') return
      const { taskId: work = '', state, detail = '', progress = 0 } = message.payload
      const key = `${message.from} ${work}`
      const news = { agent: message.from, work, state, detail, progress, atMs: wallMs() }
      this.#works.set(key, news)
    })
  }

  list(nowMs: number): readonly SharedProgress[] {
    return [...this.#works.values()].filter(({ atMs }) => nowMs - atMs < freshMs)
  }

  [Symbol.dispose](): void {
    this.#subscription[Symbol.dispose]()
  }
}
