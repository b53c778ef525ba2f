// Agents in one process, with a network that keeps the order of each pair and no other.

import { hexDecode, type Logger, type Random } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { eventually, VirtualClock } from '@myelin/testkit'
import {
  type CommitOrder,
  type CreateGroupOptions,
  type GroupParts,
  Groups,
  type GroupsFault,
  memoryGroupStore,
} from '../src/index.ts'

export interface Guest {
  readonly agent: AgentId
  readonly keys: AgentKeys
  groups: Groups
  /** What its store holds: it can be stolen, and started from again. */
  readonly records: Map<string, Uint8Array>
  isOnline: boolean
  readonly faults: GroupsFault[]
}

export interface Flight {
  readonly from: AgentId
  readonly to: AgentId
  readonly frame: Uint8Array
}

export class Room {
  /** While it is set, no frame is taken over. */
  postFault: Error | undefined
  /** At the present, because the MLS library compares lifetimes of keys with the system's clock. */
  readonly clock = new VirtualClock(Date.now())
  readonly guests = new Map<AgentId, Guest>()
  /** In the air: queues by sender and receiver. */
  readonly flights = new Map<string, Flight[]>()
  /** The queues that deliver nothing at present. */
  readonly stalled = new Set<string>()
  /** The queues whose sender has removed the receiver, and may not write to it. */
  readonly forbidden = new Set<string>()
  /** By how much the wall clocks of agents are wrong, in ms. */
  readonly skews = new Map<AgentId, number>()
  hears: GroupParts['hears']
  /** Nothing leaves this agent any more: it is about to be killed. */
  silenced: AgentId | undefined
  readonly #order: CommitOrder | undefined
  /** Everything that was ever sent. */
  readonly sent: Flight[] = []

  /** The events that any agent has logged, with their fields. */
  readonly logged: Record<string, unknown>[] = []
  readonly logger: Logger = {
    log: (_level, event, fields) => void this.logged.push({ event, ...fields }),
    child: () => this.logger,
  }

  constructor(order?: CommitOrder) {
    this.#order = order
  }

  async enter(): Promise<Guest> {
    const keys = AgentKeys.generate(systemRandom)
    const records = new Map<string, Uint8Array>()
    const groups = await this.open(keys, records)
    const guest = { agent: keys.agent, keys, groups, records, isOnline: true, faults: [] }
    this.guests.set(keys.agent, guest)
    return guest
  }

  open(
    keys: AgentKeys,
    records: Map<string, Uint8Array>,
    random: Random = systemRandom,
  ): Promise<Groups> {
    return Groups.open({
      self: keys,
      store: memoryGroupStore(records),
      clock: {
        wallMs: () => this.clock.wallMs() + (this.skews.get(keys.agent) ?? 0),
        monotonicMs: () => this.clock.monotonicMs(),
        setTimer: (delayMs, callback) => this.clock.setTimer(delayMs, callback),
        defer: (callback) => this.clock.defer(callback),
      },
      hears: (...message) => this.hears?.(...message) ?? true,
      random,
      logger: this.logger,
      order: this.#order,
      post: async (to, frame) => {
        if (keys.agent === this.silenced) return await new Promise<never>(() => {})
        if (this.postFault !== undefined) throw this.postFault
        if (this.forbidden.has(`${keys.agent} ${to}`)) throw new Error('the receiver was removed')
        const flight = { from: keys.agent, to, frame }
        this.sent.push(flight)
        const key = `${keys.agent} ${to}`
        this.flights.set(key, [...(this.flights.get(key) ?? []), flight])
      },
    })
  }

  /** The same agent a second time, with what it knows at this moment. It receives nothing by itself. */
  async twin(guest: Guest): Promise<Guest> {
    const records = new Map([...guest.records].map(([key, value]) => [key, value.slice()]))
    for (const key of records.keys()) if (key.includes('/outgoing/')) records.delete(key)
    return { ...guest, records, groups: await this.open(guest.keys, records), faults: [] }
  }

  /** The same agent with nothing but a group of its own under the id of another. */
  async impostor(guest: Guest, id: string, options: CreateGroupOptions = {}): Promise<Guest> {
    const records = new Map<string, Uint8Array>()
    const groups = await this.open(guest.keys, records, firstIdIs(id))
    await groups.create('room', { suite: 1, ...options })
    return { ...guest, records, groups, faults: [] }
  }

  /** Returns what `work` sends, instead of delivering it. */
  async intercept(work: () => Promise<unknown>): Promise<Flight[]> {
    const start = this.sent.length
    await work()
    const caught = this.sent.slice(start)
    for (const [key, queue] of this.flights)
      this.flights.set(
        key,
        queue.filter((flight) => !caught.includes(flight)),
      )
    return caught
  }

  /** Lets the time pass in which members that miss an epoch ask for it, `rounds` times. */
  async reunite(rounds = 1): Promise<void> {
    for (let round = 0; round < rounds; round += 1) {
      await this.settle()
      await this.pass(31_000)
    }
    await this.settle()
  }

  /** Lets time pass, and waits for the work that timers have begun. */
  async pass(ms: number): Promise<void> {
    await this.clock.advance(ms)
    for (const { groups } of this.guests.values())
      for (const group of groups.list()) await group.keep()
  }

  /** Starts an agent again from what it had stored. */
  async restart(guest: Guest): Promise<void> {
    await guest.groups.close()
    guest.groups = await this.open(guest.keys, guest.records)
  }

  /** Delivers one frame; `choose` takes one of the queues. False: none is left for who is online. */
  async step(choose: (count: number) => number = () => 0): Promise<boolean> {
    const queues = [...this.flights.values()].filter(
      ([first]) =>
        first !== undefined &&
        this.guests.get(first.to)?.isOnline &&
        !this.stalled.has(`${first.from} ${first.to}`),
    )
    if (queues.length === 0) return false
    const flight = queues[choose(queues.length)]?.shift()
    const guest = flight && this.guests.get(flight.to)
    if (flight === undefined || guest === undefined) return false
    const result = await guest.groups.receive(flight.from, flight.frame)
    if (!result.ok) guest.faults.push(result.fault)
    return true
  }

  async settle(choose?: (count: number) => number): Promise<void> {
    while (await this.step(choose)) {}
  }

  /** A group of `count` agents, all of whom were invited by the first and said yes. */
  async group(count: number, options: CreateGroupOptions = { suite: 1 }) {
    const guests: Guest[] = []
    for (let i = 0; i < count; i += 1) guests.push(await this.enter())
    const [host, ...others] = guests as [Guest, ...Guest[]]
    const group = await host.groups.create('room', options)
    for (const guest of others) {
      await this.add(host, guest, group.id)
    }
    return { id: group.id, guests }
  }

  async add(host: Guest, guest: Guest, id: string): Promise<void> {
    await groupOf(host, id).invite(guest.agent)
    await this.settle()
    await this.until(guest.groups.accept(id))
    await this.settle()
  }

  /** Accepts an invitation. Returns the acceptance, which is not delivered, and the promise of the group. */
  async answer(guest: Guest, id: string): Promise<[Flight[], Promise<unknown>]> {
    const start = this.sent.length
    let joined: Promise<unknown> = Promise.resolve()
    const acceptance = await this.intercept(() => {
      joined = guest.groups.accept(id)
      return eventually(() => this.sent.length > start, { everyMs: 0 })
    })
    return [acceptance, joined]
  }

  /** Delivers until the promise is settled. */
  async until<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false
    const mark = () => {
      isSettled = true
    }
    promise.then(mark, mark)
    const deliver = async () => {
      while (!isSettled && (await this.step())) {}
      return isSettled
    }
    await eventually(deliver, { what: 'a promise to settle in the room', everyMs: 0 })
    return await promise
  }
}

/** Random bytes, except that the first 16 that are asked for at once are `id`. */
export function firstIdIs(id: string): Random {
  let isNaming = true
  return {
    ...systemRandom,
    fill: (target) => {
      if (!isNaming || target.length !== 16) return systemRandom.fill(target)
      isNaming = false
      target.set(hexDecode(id) as Uint8Array)
      return target
    },
  }
}

export function groupOf(guest: Guest | undefined, id: string) {
  const group = guest?.groups.get(id)
  if (group === undefined) throw new TypeError('the guest is not in the group')
  return group
}

const text = new TextEncoder()

/** What waits for a reader, as text. */
export async function read(guest: Guest | undefined, id: string): Promise<string[]> {
  const group = groupOf(guest, id)
  const messages: string[] = []
  if (group.unread === 0) return messages
  for await (const { payload } of group.messages()) {
    messages.push(new TextDecoder().decode(payload))
    if (group.unread <= 1) break
  }
  return messages
}

export function bytes(content: string): Uint8Array {
  return text.encode(content)
}
