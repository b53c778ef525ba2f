// Whole agents of one mesh in this process. They have a mesh key and TCP sessions, and enter through
// the first of them.

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, SeededRandom } from '@myelin/testkit'

export type MeshView = 'full' | 'bounded'

const requestMsMax = 30_000
const news = 'to all'

export class Swarm implements AsyncDisposable {
  readonly agents: NodeAgent[] = []
  /** How often a member was told that another is suspected or has failed. All of them are alive. */
  falseAlarms = 0
  readonly #view: MeshView
  readonly #key = MeshKey.generate(systemRandom).toText()
  readonly #reached = new Set<string>()

  constructor(view: MeshView) {
    this.#view = view
  }

  /** The mean of all members. */
  get sessions(): number {
    const ends = this.agents.reduce((sum, agent) => sum + agent.peers().length, 0)
    return ends / this.agents.length
  }

  async add(): Promise<void> {
    const name = `member-${this.agents.length}`
    const isFull = this.#view === 'full'
    const agent = await createAgent({
      name,
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mesh: {
        isOn: true,
        admission: 'accept',
        key: this.#key,
        view: this.#view,
      },
      discovery: {
        use: isFull ? ['bootstrap', 'gossip'] : ['bootstrap'],
        bootstrap: [...(this.agents[0]?.addresses ?? [])],
      },
    })
    agent.mesh?.watch(({ kind }) => {
      if (kind === 'suspected' || kind === 'failed') this.falseAlarms += 1
    })
    agent.handle('json', ({ payload }) => {
      if (payload === news) this.#reached.add(name)
      return name
    })
    this.agents.push(agent)
  }

  /** In the full view each member lists all others as alive, and in the bounded view at least one. */
  areListsReady(): boolean {
    const wanted = this.#view === 'full' ? this.agents.length - 1 : 1
    return this.agents.every(
      ({ mesh }) =>
        (mesh?.members().filter(({ state }) => state === 'alive').length ?? 0) >= wanted,
    )
  }

  /** Throws unless one broadcast reaches every member, and random members answer requests by name. */
  async prove(requests: number): Promise<void> {
    const random = new SeededRandom(1)
    const author = random.pick(this.agents)
    this.#reached.clear()
    this.#reached.add(author.name)
    await author.mesh?.broadcast('json', news)
    await eventually(() => this.#reached.size === this.agents.length).catch(() => {})
    assert.equal(this.#reached.size, this.agents.length, 'the broadcast has missed members')
    for (let i = 0; i < requests; i += 1) {
      const from = random.pick(this.agents)
      const { name } = random.pick(this.agents.filter((other) => other !== from))
      const answer = await from.request(name, 'json', null, { timeoutMs: requestMsMax })
      assert.equal(answer.payload, name)
      await sleep(10)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.agents.splice(0).map((agent) => agent[Symbol.asyncDispose]()))
  }
}
