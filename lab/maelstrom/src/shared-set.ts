// A set that only grows, on all nodes. Gossip carries new elements at once. What it loses, such as
// during a partition, comes later: each node compares its set with that of another one every second.

import { base64Decode, base64Encode, type Timer, utf8Decode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { everybody, everybodyTag, Gossip, Publisher } from '@myelin/overlay'
import type { ServiceParts } from './ports.ts'
import type { Body } from './protocol.ts'

const compareMs = 1000

export class SharedSet implements Disposable {
  readonly #parts: ServiceParts
  /** By their JSON. */
  readonly #elements = new Map<string, unknown>()
  readonly #keys: AgentKeys
  readonly #names = new Map<AgentId, string>()
  readonly #agents = new Map<string, AgentId>()
  readonly #gossip: Gossip
  readonly #publisher: Publisher
  /** The digests of all elements, added by exclusive or. */
  #digest = 0n
  #timer: Timer | undefined

  constructor(parts: ServiceParts) {
    const { id, nodes, clock, random, send } = parts
    this.#parts = parts
    this.#keys = keysOf(id)
    for (const node of nodes) {
      const { agent } = node === id ? this.#keys : keysOf(node)
      this.#names.set(agent, node)
      this.#agents.set(node, agent)
    }
    const others = [...this.#names.keys()].filter((agent) => agent !== this.#keys.agent)
    this.#gossip = new Gossip({
      clock,
      random,
      candidates: () => others,
      send: (to, message) =>
        send(this.#names.get(to) as string, { type: 'gossip', data: base64Encode(message) }),
    })
    this.#gossip.listen(everybodyTag, {
      handle: ({ envelope }) => this.#take(utf8Decode(envelope.payload) ?? 'null'),
    })
    this.#publisher = new Publisher({
      clock,
      gossip: this.#gossip,
      signer: this.#keys,
    })
    this.#gossip.start()
    this.#compareLater()
  }

  get elements(): readonly unknown[] {
    return [...this.#elements.values()]
  }

  add(element: unknown): void {
    const json = JSON.stringify(element)
    if (!this.#take(json)) return
    const { clock, random } = this.#parts
    this.#publisher.publish({
      version: 1,
      id: random.fill(new Uint8Array(16)),
      from: this.#keys.publicKey,
      to: everybody,
      type: 'data',
      timestampMs: Math.floor(clock.wallMs()),
      payload: utf8Encode(json),
    })
  }

  /** Handles a message from another node. */
  receive(from: string, body: Body): void {
    if (body.type === 'gossip') {
      const [agent, message] = [this.#agents.get(from), base64Decode(String(body.data))]
      if (agent !== undefined && message !== undefined) this.#gossip.receive(agent, message)
    } else if (body.type === 'set-digest') {
      if (body.digest !== this.#digest.toString(16)) this.#sendTo(from, this.#elements.keys(), true)
    } else if (body.type === 'set-elements' && Array.isArray(body.elements)) {
      const theirs = new Set<string>(body.elements)
      const missing = [...this.#elements.keys()].filter((json) => !theirs.has(json))
      for (const json of theirs) this.#take(json)
      if (body.isAll === true && missing.length > 0) this.#sendTo(from, missing, false)
    }
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#publisher[Symbol.dispose]()
    this.#gossip.close()
    this.#keys[Symbol.dispose]()
  }

  /** Returns false if the element is there already. */
  #take(json: string): boolean {
    if (this.#elements.has(json)) return false
    this.#elements.set(json, JSON.parse(json))
    const digest = sha256(utf8Encode(json))
    this.#digest ^= new DataView(digest.buffer, digest.byteOffset).getBigUint64(0)
    return true
  }

  #sendTo(node: string, elements: Iterable<string>, isAll: boolean): void {
    this.#parts.send(node, { type: 'set-elements', elements: [...elements], isAll })
  }

  #compareLater(): void {
    const { id, nodes, clock, random, send } = this.#parts
    this.#timer = clock.setTimer(compareMs, () => {
      const others = nodes.filter((node) => node !== id)
      const [draw = 0] = random.fill(new Uint8Array(1))
      const other = others[draw % others.length]
      if (other !== undefined)
        send(other, { type: 'set-digest', digest: this.#digest.toString(16) })
      this.#compareLater()
    })
  }
}

/** The keys follow from the names, so that all nodes know each other. They protect nothing. */
function keysOf(node: string): AgentKeys {
  const seed = sha256(utf8Encode(`maelstrom ${node}`))
  return AgentKeys.generate({
    fill: (target) => {
      target.set(seed.subarray(0, target.length))
      return target
    },
  })
}
