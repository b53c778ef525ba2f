// BitChat as a convergence layer: every admitted agent that the mesh reaches is a neighbour of the
// bundle node, however many radio hops away. The first byte of a message says what follows: a
// bundle, or a step of record-swap.ts.

import { type Clock, concatBytes, kib, type Logger, type Random, type Timer } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { RouteCost } from '@myelin/mail'
import { BitChatMesh, type BitChatOptions } from '../../bitchat/bitchat-mesh.ts'
import type { RadioAnswer } from '../../bitchat/exchange.ts'
import { payloadBytesMax as radioPayloadBytesMax } from '../../bitchat/limits.ts'
import type { BundleNode } from '../../node/bundle-node.ts'
import type { BundleLink, LinkOutcome } from '../../node/ports.ts'
import { nodeOfAgent } from '../contacts/session-contacts.ts'
import { radioCost } from './radio-cost.ts'
import type { RecordSwap } from './record-swap.ts'

const parts = { bundle: 0, hello: 1, question: 2, record: 3 } as const
/** A friend keeps a message only in memory, so the bundle stays here too. */
const outcomes: Readonly<Record<RadioAnswer, LinkOutcome>> = {
  taken: 'taken',
  kept: 'sent',
  refused: 'refused',
}
/** A bundle of this size takes minutes over Bluetooth, and a larger one waits for another link. */
const narrow = { wholeBytesMax: 256 * kib, summaryBundlesMax: 64 } as const
/** A contact begins anew after this time, so that records are renewed and unconfirmed bundles sent again. */
const contactMs = 3_600_000

export interface RadioContactsParts extends Pick<BitChatOptions, 'signer' | 'radios' | 'sleepMs'> {
  readonly node: BundleNode
  readonly swap: RecordSwap
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly admits: (agent: AgentId) => boolean
  /** Whether an admitted agent may hand over a bundle of this size now. */
  readonly allows: (agent: AgentId, bytes: number) => boolean
  readonly score: (cost: RouteCost) => number
  /** Called when mail to the agent may have a new path, or has lost one. */
  readonly changed: (agent: AgentId) => void
}

interface RadioContact {
  readonly attached: Disposable
  readonly renewal: Timer
  /** The agent did not admit this one when the contact began. */
  isUnwelcome: boolean
}

export class RadioContacts implements Disposable {
  readonly mesh: BitChatMesh
  readonly #parts: RadioContactsParts
  readonly #contacts = new Map<AgentId, RadioContact>()

  constructor(given: RadioContactsParts) {
    this.#parts = given
    const { signer, radios, clock, random, logger, sleepMs } = given
    this.mesh = new BitChatMesh({
      signer,
      radios,
      clock,
      random,
      logger,
      ...(sleepMs !== undefined && { sleepMs }),
      admits: (key) => given.admits(agentIdOf(key)),
      take: (key, payload) => this.#take(agentIdOf(key), payload),
      changed: (key, isPresent) => {
        const agent = agentIdOf(key)
        given.logger.log('info', isPresent ? 'radio-peer-found' : 'radio-peer-lost', { agent })
        if (isPresent) this.#begin(agent)
        else this.#end(agent)
        given.changed(agent)
      },
    })
  }

  /** What it costs to send so many bytes to an agent; undefined if the radios cannot do it now. */
  costOf(agent: AgentId, bytes: number): RouteCost | undefined {
    const peer = this.mesh.peer(publicKeyOf(agent))
    const isOpen = this.#contacts.get(agent)?.isUnwelcome === false
    return peer && isOpen && bytes <= narrow.wholeBytesMax ? radioCost(peer, bytes) : undefined
  }

  [Symbol.dispose](): void {
    this.mesh.close()
    for (const agent of [...this.#contacts.keys()]) this.#end(agent)
  }

  #begin(agent: AgentId): void {
    const { node, swap, clock, score, admits } = this.#parts
    this.#end(agent)
    const link: BundleLink = {
      neighbour: nodeOfAgent(agent),
      bundleBytesMax: radioPayloadBytesMax - 1,
      narrow,
      score: (bytes) => {
        const cost = this.costOf(agent, bytes)
        return cost === undefined ? Number.POSITIVE_INFINITY : score(cost)
      },
      send: async (bundle) =>
        admits(agent) ? outcomes[await this.#send(agent, 'bundle', bundle)] : 'refused',
    }
    const hello = this.#send(agent, 'hello', swap.hello())
    const contact = {
      attached: node.attach(link),
      renewal: clock.setTimer(contactMs, () => this.#begin(agent)),
      isUnwelcome: false,
    }
    this.#contacts.set(agent, contact)
    hello.then(
      (answer) => {
        contact.isUnwelcome = answer === 'refused'
      },
      () => {},
    )
  }

  #end(agent: AgentId): void {
    const contact = this.#contacts.get(agent)
    this.#contacts.delete(agent)
    contact?.renewal.cancel()
    contact?.attached[Symbol.dispose]()
  }

  /** If it rejects, the mesh has reported the agent as gone. */
  #send(to: AgentId, part: keyof typeof parts, bytes: Uint8Array): Promise<RadioAnswer> {
    return this.mesh.send(publicKeyOf(to), concatBytes(Uint8Array.of(parts[part]), bytes))
  }

  async #take(from: AgentId, payload: Uint8Array): Promise<boolean> {
    const { node, swap, allows, changed } = this.#parts
    const [part, bytes] = [payload[0], payload.slice(1)]
    const reply = (next: keyof typeof parts, content: Uint8Array | undefined) => {
      if (content !== undefined) this.#send(from, next, content).catch(() => {})
    }
    if (part === parts.bundle)
      return allows(from, bytes.length) && (await node.take(bytes, nodeOfAgent(from))).ok
    if (part === parts.hello) {
      if (this.#contacts.get(from)?.isUnwelcome) this.#begin(from)
      reply('question', swap.question(from, bytes))
    } else if (part === parts.question) reply('record', swap.answer(from, bytes))
    else if (part !== parts.record) return false
    else if (swap.learn(from, bytes)) changed(from)
    return true
  }
}
