// The state that all members share: the state machine, and the latest requests of each client with their
// results. Because those are a part of every checkpoint, a request takes effect once, even if a member has
// the state from others.
//
//   state     changes? · applied(u53) · client* · the state machine
//   client    floor(u53) · count(u16) · (number(u53) · result(bytes32))*
//   changes   01 · members · clients · count(u16) · (member · members)*: the members, all that there have ever been, and
//             who wants others. It is left out as long as the founders are the members and all want them; `applied`
//             begins with 00.

import { ByteReader, ByteWriter } from '@myelin/base'
import { resultBytesMax } from '../limits.ts'
import type { NodeId } from '../raft/membership.ts'
import type { CommandOrigin, StateMachine } from '../replica/ports.ts'
import { decodeBundle, encodeResults, shortenResults } from './bundles.ts'
import { readMembers, readText, writeMembers, writeText } from './fields.ts'
import { requestsPerClientMax } from './limits.ts'
import {
  canSucceed,
  decodeMembersCommand,
  encodeConsent,
  isMembersCommand,
} from './members-command.ts'
import type { Batch, Request } from './messages.ts'
import type { PbftResult } from './output.ts'
import { faultyMax, honestOf } from './quorum.ts'
import { agreedVersion, versionOf } from './versions.ts'

interface ClientHistory {
  /** Requests up to this number are too old to take effect. */
  floor: number
  /** The highest number so far. Each status asks for it, so it is not searched for. */
  last: number
  /** By number, in ascending order. */
  results: Map<number, Uint8Array>
}

export class ReplicatedState {
  /** The sequence number of the last batch that took effect. */
  executed = 0
  /** Those who decide on the next batch. */
  members: readonly NodeId[]
  readonly #machine: StateMachine
  readonly #founders: readonly NodeId[]
  readonly #guests: readonly NodeId[]
  /** By everyone who was ever a member: those who have left may return. */
  #clients = new Map<NodeId, ClientHistory>()
  /** Which members want others, and whom. */
  #wishes = new Map<NodeId, readonly NodeId[]>()
  #applied = 0
  /** Undefined when it has to be computed again. */
  #version: number | undefined

  /** `guests` may send requests without being members. */
  constructor(machine: StateMachine, founders: readonly NodeId[], guests: readonly NodeId[]) {
    this.#machine = machine
    this.#founders = founders
    this.#guests = guests
    this.members = founders
    this.#welcome([...founders, ...guests])
  }

  isClient(node: NodeId): boolean {
    return this.members.includes(node) || this.#guests.includes(node)
  }

  /** Whether a request can still take effect. */
  isNew({ client, number }: Pick<Request, 'client' | 'number'>): boolean {
    const history = this.isClient(client) ? this.#clients.get(client) : undefined
    return history !== undefined && number > history.floor && !history.results.has(number)
  }

  resultOf({ client, number }: Pick<Request, 'client' | 'number'>): Uint8Array | undefined {
    return this.#clients.get(client)?.results.get(number)
  }

  /** The latest number of a client. */
  lastNumberOf(client: NodeId): number {
    return this.#clients.get(client)?.last ?? 0
  }

  /** The latest version of the state machine that the members agree on. */
  get version(): number {
    this.#version ??= agreedVersion(this.members.map((one) => versionOf(this.lastNumberOf(one))))
    return this.#version
  }

  /**
   * Whether this member helps to order a request. While the cluster has an earlier version, the
   * machine cannot refuse a command without differing from others, but it can keep one out.
   */
  admits({ client, command }: Request): boolean {
    const machine = this.#machine
    if (this.version >= (machine.version ?? 1) || isMembersCommand(command)) return true
    const origin = this.#originOf(client)
    const commands = decodeBundle(command) ?? [command]
    return commands.every((one) => one.length === 0 || machine.admits?.(one, origin) !== false)
  }

  /** Executes the next batch. Returns the results of the requests that took effect. */
  execute(batch: Batch): readonly PbftResult[] {
    this.executed += 1
    const results: PbftResult[] = []
    for (const request of batch) {
      if (!this.isNew(request)) continue
      this.#applied += 1
      const { client, number, command } = request
      const isWish = isMembersCommand(command)
      const result = isWish ? this.#wish(client, command) : this.#apply(client, command)
      this.#remember(client, number, result)
      results.push({ client, number, result })
    }
    this.#changeMembers()
    return results
  }

  encode(): Uint8Array {
    const machine = this.#machine.snapshot()
    const writer = new ByteWriter(machine.length + 1024)
    if (this.#hasChanges) this.#writeChanges(writer)
    writer.u53(this.#applied)
    for (const { floor, results } of this.#clients.values()) {
      writer.u53(floor).u16(results.size)
      for (const [number, result] of results) writer.u53(number).bytes32(result)
    }
    return writer.put(machine).finish()
  }

  /** Takes a state whose hash a certificate vouches for. */
  restore(sequence: number, state: Uint8Array): void {
    const reader = new ByteReader(state)
    this.members = this.#founders
    this.#wishes = new Map()
    this.#clients = new Map()
    if (state[0] === 1) this.#readChanges(reader)
    else this.#welcome([...this.#founders, ...this.#guests])
    this.#applied = reader.u53()
    for (const history of this.#clients.values()) {
      history.floor = reader.u53()
      history.results = new Map()
      for (let left = reader.u16(); left > 0 && reader.isValid; left -= 1)
        history.results.set(reader.u53(), reader.bytes32(resultBytesMax).slice())
      history.last = Math.max(history.floor, ...history.results.keys())
    }
    this.#machine.restore(reader.rest())
    this.executed = sequence
    this.#version = undefined
  }

  /**
   * An empty command only has a place in the order. A client may lie, and a command that the machine
   * cannot take fails on all members alike.
   */
  #apply(author: NodeId, command: Uint8Array): Uint8Array {
    if (command.length === 0) return command
    const origin = this.#originOf(author)
    const bundled = decodeBundle(command)
    if (bundled !== undefined) {
      const results = bundled.map((one) => {
        this.#applied += 1
        return this.#applyOne(one, origin)
      })
      return encodeResults(results)
    }
    return this.#applyOne(command, origin)
  }

  #originOf(author: NodeId): CommandOrigin {
    const { members, version } = this
    const lowestVersion = Math.min(...members.map((one) => versionOf(this.lastNumberOf(one))))
    return { author, members, liarsMax: faultyMax(members.length), version, lowestVersion }
  }

  #applyOne(command: Uint8Array, origin: CommandOrigin): Uint8Array {
    if (command.length === 0) return command
    try {
      return this.#machine.apply(command, this.#applied, origin).subarray(0, resultBytesMax)
    } catch {
      return new Uint8Array(0)
    }
  }

  /** One of as many members as have to ask for a change is honest. */
  #wish(client: NodeId, command: Uint8Array): Uint8Array {
    const wanted = decodeMembersCommand(command)
    const isAllowed = wanted !== undefined && canSucceed(this.members, wanted)
    if (!isAllowed || !this.members.includes(client)) return new Uint8Array(0)
    if (isSame(wanted, this.members)) this.#wishes.delete(client)
    else this.#wishes.set(client, wanted)
    const asked = this.#countWishes(wanted)
    return encodeConsent({ asked, needed: honestOf(this.members.length) })
  }

  #countWishes(wanted: readonly NodeId[]): number {
    return [...this.#wishes.values()].filter((wish) => isSame(wish, wanted)).length
  }

  #changeMembers(): void {
    const needed = honestOf(this.members.length)
    const decided = [...this.#wishes.values()].find((wish) => this.#countWishes(wish) >= needed)
    if (decided === undefined) return
    this.members = decided
    this.#version = undefined
    this.#wishes.clear()
    this.#welcome(decided)
  }

  #welcome(clients: readonly NodeId[]): void {
    for (const client of clients)
      if (!this.#clients.has(client))
        this.#clients.set(client, { floor: 0, last: 0, results: new Map() })
  }

  get #hasChanges(): boolean {
    const first = new Set([...this.#founders, ...this.#guests])
    const isFounded = isSame(this.members, this.#founders) && this.#clients.size === first.size
    return !isFounded || this.#wishes.size > 0
  }

  #writeChanges(writer: ByteWriter): void {
    writeMembers(writeMembers(writer.u8(1), this.members), [...this.#clients.keys()])
    writer.u16(this.#wishes.size)
    for (const [node, wish] of this.#wishes) writeMembers(writeText(writer, node), wish)
  }

  #readChanges(reader: ByteReader): void {
    reader.u8()
    this.members = readMembers(reader)
    this.#welcome(readMembers(reader))
    for (let left = reader.u16(); left > 0 && reader.isValid; left -= 1)
      this.#wishes.set(readText(reader), readMembers(reader))
  }

  #remember(client: NodeId, number: number, result: Uint8Array): void {
    const history = this.#clients.get(client) as ClientHistory
    const { last } = history
    const isLast = number > last
    if (versionOf(number) > versionOf(last)) this.#version = undefined
    history.results.set(number, shortenResults(result))
    if (isLast) history.last = number
    else history.results = new Map([...history.results].sort(([a], [b]) => a - b))
    if (history.results.size <= requestsPerClientMax) return
    const [oldest] = history.results.keys()
    history.floor = oldest as number
    history.results.delete(oldest as number)
  }
}

function isSame(one: readonly NodeId[], other: readonly NodeId[]): boolean {
  return one.length === other.length && one.every((node, i) => node === other[i])
}
