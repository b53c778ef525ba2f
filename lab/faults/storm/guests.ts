// Agents that the authority lets in and throws out again. Those whose certificate was revoked go on talking to everybody, in
// sessions and by way of the broker.

import { createAgent, type NodeAgent } from '@myelin/node'
import type { SeededRandom } from '@myelin/testkit'
import type { StormAuthority } from './authority.ts'
import { addressOf, pacedMs, type StormScene } from './scene.ts'

const everyMs = 25_000
const welcomeMs = 10_000
const talkMs = 500
/** So many go on talking after they were revoked. */
const talkingMax = 3

export interface Guest {
  readonly name: string
  readonly agent: NodeAgent
  /** When the authority had revoked it; undefined for one that is welcome. */
  revokedMs?: number
}

export class Guests implements AsyncDisposable {
  readonly all: Guest[] = []
  readonly #scene: StormScene
  readonly #authority: StormAuthority
  readonly #random: SeededRandom
  readonly #talking = new Map<Guest, NodeJS.Timeout>()

  constructor(scene: StormScene, authority: StormAuthority, random: SeededRandom) {
    this.#random = random
    this.#scene = scene
    this.#authority = authority
  }

  /** One after the other comes, is heard for a while, and is revoked. */
  async comeAndGo(): Promise<void> {
    const { calmMs } = this.#scene
    while (Date.now() + welcomeMs < calmMs) {
      const guest = await this.invite()
      await sleep(welcomeMs)
      await this.#authority.revoke(guest.name)
      guest.revokedMs = Date.now()
      const [oldest] = this.#talking.keys()
      if (this.#talking.size > talkingMax && oldest !== undefined) await this.#end(oldest)
      await sleep(
        Math.min(pacedMs(this.#scene, everyMs) - welcomeMs, Math.max(0, calmMs - Date.now())),
      )
    }
  }

  /** Somebody new with a good certificate, who talks to all agents. */
  async invite(): Promise<Guest> {
    const { relay, engine } = this.#scene
    const name = `guest-${this.all.length + 1}`
    const agent = await createAgent({
      name,
      certificates: { admission: 'require', revocation: 'soft', roles: ['member'] },
      mesh: { isOn: true },
      // Routes through those who are about to be revoked would hardly ever hold.
      onion: { isOn: false },
      discovery: { use: ['static', 'gossip'] },
      peers: [addressOf(relay)],
      relay: { engine },
    })
    const guest: Guest = { name, agent }
    this.all.push(guest)
    for (let isIn = false; !isIn; ) {
      // The authority may be away: the token stays good.
      const token = await this.#authority.token(name)
      isIn = await agent.security.certificates.enrol(token).then(
        () => true,
        () => sleep(talkMs).then(() => false),
      )
    }
    this.#talking.set(
      guest,
      setInterval(() => this.#talk(guest), pacedMs(this.#scene, talkMs)),
    )
    return guest
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#talking.keys()].map((guest) => this.#end(guest)))
  }

  #talk({ name, agent }: Guest): void {
    const payload = new TextEncoder().encode(`${name} ${Date.now()}`)
    // What is stored may go by way of the broker, which knows of no revocation.
    const receipt = this.#random.chance(1 / 4) ? 'stored' : 'none'
    const options = { receipt, ttlMs: 60_000 } as const
    for (const { agent: to } of this.#scene.agents)
      agent.send(to, 'data', payload, options).catch(() => {})
  }

  async #end(guest: Guest): Promise<void> {
    clearInterval(this.#talking.get(guest))
    this.#talking.delete(guest)
    await guest.agent.close({ drainMs: 0 })
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
