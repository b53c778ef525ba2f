// The latest events of the network, for people and programs that look at the agent: who came, who
// left, who was let in or refused.

import type { NodeAgent } from '@myelin/agent'
import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { knownName } from './known-name.ts'

export interface NetworkEvent {
  /** Rises with each event since the agent started. */
  readonly number: number
  readonly atMs: number
  /** Such as `agent-connected`, `agent-found` or an event of the security log. */
  readonly kind: string
  readonly agent?: AgentId
  readonly name?: string
  readonly detail?: string
}

const keptMax = 500

export class NetworkEvents implements Disposable {
  readonly #agent: NodeAgent
  readonly #clock: Clock
  readonly #events: NetworkEvent[] = []
  readonly #watchers = new Set<() => void>()
  readonly #sources = new DisposableStack()
  #number = 0

  constructor(agent: NodeAgent, clock: Clock) {
    this.#agent = agent
    this.#clock = clock
    const sources = this.#sources
    sources.use(
      agent.sessions.watch((event) => {
        if (event.kind === 'connected') this.#add('agent-connected', event.peer.agent)
        else if (event.kind === 'disconnected')
          this.#add('agent-disconnected', event.agent, event.reason)
      }),
    )
    sources.use(
      agent.network.discovery.watch(({ kind, found }) => {
        if (kind === 'joined') this.#add('agent-found', found.agent, found.ways.join(', '))
        else if (kind === 'left') this.#add('agent-left', found.agent)
      }),
    )
    sources.use(
      agent.security.log.watch(({ kind, agent: id, detail }) => this.#add(kind, id, detail)),
    )
  }

  /** Events after a number, oldest first. */
  after(number: number): readonly NetworkEvent[] {
    return this.#events.filter((event) => event.number > number)
  }

  watch(watcher: () => void): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  [Symbol.dispose](): void {
    this.#sources.dispose()
    this.#watchers.clear()
  }

  #add(kind: string, agent?: AgentId, detail?: string): void {
    this.#number += 1
    const name = agent === undefined ? '' : knownName(this.#agent, agent)
    this.#events.push({
      number: this.#number,
      atMs: this.#clock.wallMs(),
      kind,
      ...(agent === undefined ? {} : { agent }),
      ...(name === '' ? {} : { name }),
      ...(detail === undefined || detail === '' ? {} : { detail }),
    })
    if (this.#events.length > keptMax) this.#events.shift()
    for (const watcher of this.#watchers) watcher()
  }
}
