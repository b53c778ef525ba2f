// An agent as `HolePunching` sees it, on a machine of a `HoleWorld`. Its sessions are entries of a
// list, and a request calls the handler of the peer.

import assert from 'node:assert/strict'
import { silentLogger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { ByteStream } from '@myelin/transport'
import { HolePunching, type HolePunchingParts } from '../../../features/nat/src/hole-punching.ts'
import { HoleTransport, holesAddress } from '../../../features/nat/src/hole-transport.ts'
import type { PeerEvent, PeerInfo } from '../../../packages/connections/src/peer-info.ts'
import type { HoleWorld, Machine } from './hole-world.ts'
import { type NatKind, SimulatedNat } from './simulated-nat.ts'

type Handler = (received: { readonly from: AgentId; readonly payload: unknown }) => unknown

export class PunchingAgent {
  readonly id: AgentId
  readonly machine: Machine
  nat: HolePunching
  /** The streams through holes, dialled or accepted. */
  readonly streams: ByteStream[] = []
  /** When each request was sent, by its type. */
  readonly requests: { readonly type: string; readonly atMs: number }[] = []
  readonly #transport = new HoleTransport()
  readonly #sessions = new Map<AgentId, { readonly peer: PunchingAgent; info: PeerInfo }>()
  readonly #handlers = new Map<string, Handler>()
  #watcher: (event: PeerEvent) => void = () => {}

  /** The host is also the agent's id. */
  constructor(world: HoleWorld, host: string, kind?: NatKind) {
    this.id = host as AgentId
    this.machine = world.machine(host)
    if (kind !== undefined) this.machine.nat = new SimulatedNat(kind)
    void this.#transport.listen(holesAddress, (stream) => this.streams.push(stream))
    this.nat = this.startPunching(kind)
  }

  startPunching(kind?: NatKind): HolePunching {
    const { clock, random } = this.machine.system
    const host = this.id
    return new HolePunching({
      agent: this.#asFabric(),
      transport: this.#transport,
      ports: this.machine.ports,
      clock,
      random,
      logger: silentLogger,
      guesses: true,
      observes: () => true,
      hosts: () => [kind === undefined ? host : `10.0.0.${host.split('.')[3]}`],
      admits: (address) => !this.machine.denied.test(address),
    })
  }

  /** Opens a session. One with the transport `tunnel` leads through other agents. */
  connect(peer: PunchingAgent, transport: 'tcp' | 'tunnel' | 'onion'): void {
    peer.#enter(this, transport, 'in')
    this.#enter(peer, transport, 'out')
  }

  async request(to: AgentId, type: string, payload: unknown): Promise<{ payload: unknown }> {
    this.requests.push({ type, atMs: this.machine.system.clock.monotonicMs() })
    const { peer } = this.#sessions.get(to) ?? assert.fail(`no session with ${to}`)
    const answer = peer.#handlers.get(type)?.({ from: this.id, payload: structuredClone(payload) })
    return { payload: structuredClone(await answer) }
  }

  #enter(peer: PunchingAgent, transport: string, direction: 'in' | 'out'): void {
    const remoteAddress = transport === 'tcp' ? `/ip4/${peer.id}/tcp/4001` : `/${transport}`
    const info = { agent: peer.id, name: '', transport, direction, remoteAddress } as PeerInfo
    this.#sessions.set(peer.id, { peer, info })
    this.#watcher({ kind: 'connected', peer: info, handshakeMs: 0, isResumed: false, attempt: 1 })
  }

  #asFabric(): HolePunchingParts['agent'] {
    const registered = { [Symbol.dispose]: () => {} }
    return {
      id: this.id,
      types: { register: () => {} },
      peers: () => [...this.#sessions.values()].map(({ info }) => info),
      request: (to: AgentId, type: string, payload: unknown) => this.request(to, type, payload),
      handle: (type: string, handler: Handler) => this.#handlers.set(type, handler) && registered,
      watchPeers: (watcher: (event: PeerEvent) => void) => {
        this.#watcher = watcher
        return { [Symbol.dispose]: () => (this.#watcher = () => {}) }
      },
      move: async (_peer: AgentId, [address = '']: readonly string[]) => {
        this.streams.push(await this.#transport.dial(address))
      },
    } as unknown as HolePunchingParts['agent']
  }
}
