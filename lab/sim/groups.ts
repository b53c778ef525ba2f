// Members of an encrypted group send messages while their clocks jump, links stall and lose frames,
// processes restart, and members are added, removed and restored without their keys. In the end each
// member has read exactly once what was sent while it was a member, and no agent has read more. A
// removed agent knows it, although the admin could not tell it.

import { lineageOf } from '@myelin/fixtures/groups/liar'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { SeededRandom, Trace } from '@myelin/testkit'
import { type Scenario, type ScenarioResult, Violation } from './scenario.ts'

interface Sent {
  readonly from: Guest
  /** The members that its sender knew. */
  readonly readers: readonly Guest[]
  /** Those that have to get it. A removal, or the loss of the sender's machine, ends that. */
  readonly owed: Set<Guest>
  readonly heard: Set<Guest>
  /** Members that have lost their record of it, and may get it again. */
  readonly forgotten: Set<Guest>
}

const minuteMs = 60_000

export const groupsScenario: Scenario = {
  name: 'groups',
  describes: 'every member of an encrypted group reads every message once',
  seeds: 5,
  freshSeeds: 1,
  run: (seed) => simulateGroup(seed, 80),
}

export function simulateGroup(seed: number, stepCount: number): Promise<ScenarioResult> {
  return new GroupRun(seed).run(stepCount)
}

class GroupRun {
  readonly #random: SeededRandom
  readonly #room: Room
  readonly #trace = new Trace()
  readonly #sent = new Map<string, Sent>()
  readonly #facts: Record<string, number> = {}
  readonly #startMs: number
  /** The first is the admin. */
  #members: Guest[] = []
  readonly #removed: Guest[] = []
  /** The epochs in which removed agents were added again. */
  readonly #readmitted = new Map<Guest, string | undefined>()
  #id = ''

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
    // Keys contain today's date, so a rank by hashes would not follow from the seed.
    this.#room = new Room(({ by, hash }) => {
      return Uint8Array.of([...this.#room.guests.keys()].indexOf(by), ...hash)
    })
    this.#startMs = this.#room.clock.monotonicMs()
  }

  async run(stepCount: number): Promise<ScenarioResult> {
    const { id, guests } = await this.#room.group(3)
    ;[this.#id, this.#members] = [id, guests]
    const steps = this.#steps().flatMap(([name, weight, act]) =>
      Array.from({ length: weight }, () => ({ name, act })),
    )
    for (let i = 0; i < stepCount; i += 1) {
      const { name, act } = this.#random.pick(steps)
      const [one, other] = [this.#random.pick(this.#members), this.#random.pick(this.#members)]
      this.#note(name, one, other)
      await act(one, other)
      await this.#listen()
    }
    await this.#heal(() => this.#missing().length === 0)
    this.#must(this.#missing().length === 0, `not delivered: ${this.#missing().join(', ')}`)
    for (const guest of this.#removed) await this.#checkRemoval(guest)
    for (const { groups } of this.#room.guests.values()) await groups.close()
    const [events, simulatedMs] = [this.#trace.count, this.#nowMs]
    return { traceHash: this.#trace.digest(), events, simulatedMs, facts: this.#facts }
  }

  #steps(): [name: string, weight: number, act: (one: Guest, other: Guest) => unknown][] {
    const [room, random] = [this.#room, this.#random]
    return [
      ['messages', 10, (one) => this.#send(one)],
      ['commits', 4, (one) => groupOf(one, this.#id).update()],
      ['deliveries', 6, () => room.settle((count) => random.between(0, count - 1))],
      ['waits', 5, () => room.pass(random.pick([2_000, 31_000, 31_000, 11 * minuteMs]))],
      ['stalls', 4, (one, other) => room.stalled.add(`${one.agent} ${other.agent}`)],
      ['reconnections', 1, () => room.stalled.clear()],
      ['losses', 2, (one, other) => room.flights.get(`${one.agent} ${other.agent}`)?.shift()],
      ['jumps', 2, (one) => room.skews.set(one.agent, random.pick([-10, 0, 10]) * minuteMs)],
      ['restarts', 2, (one) => room.restart(one)],
      ['additions', 1, () => this.#add()],
      ['removals', 1, (one) => this.#remove(one)],
      ['restores', 1, (one) => this.#restore(one)],
    ]
  }

  async #send(from: Guest): Promise<void> {
    const group = groupOf(from, this.#id)
    const readers = group.members
      .map(({ agent }) => this.#room.guests.get(agent) as Guest)
      .filter((guest) => guest !== from)
    const owed = new Set(readers.filter((guest) => this.#members.includes(guest)))
    // A sender that lags writes to the membership that has ended.
    const passed = lineageOf(from, this.#id)
    for (const [guest, epoch] of this.#readmitted)
      if (!passed.some(({ id }) => id === epoch)) owed.delete(guest)
    const text = `message ${this.#sent.size}`
    this.#sent.set(text, { from, readers, owed, heard: new Set(), forgotten: new Set() })
    await group.send('note', bytes(text))
  }

  async #add(): Promise<void> {
    if (this.#members.length >= 5) return
    const removed = this.#removed.pop()
    const guest = removed ?? (await this.#room.enter())
    await this.#invite(guest)
    this.#members.push(guest)
    if (removed) this.#readmitted.set(guest, lineageOf(guest, this.#id)[0]?.id)
  }

  async #remove(guest: Guest): Promise<void> {
    if (guest === this.#members[0] || this.#members.length < 3) return
    // The admin has also ended its trust.
    this.#room.forbidden.add(`${this.#members[0]?.agent} ${guest.agent}`)
    await groupOf(this.#members[0], this.#id).remove(guest.agent)
    this.#members = this.#members.filter((other) => other !== guest)
    this.#removed.push(guest)
    for (const { from, owed } of this.#sent.values())
      if (from === guest) owed.clear()
      else owed.delete(guest)
  }

  async #restore(guest: Guest): Promise<void> {
    if (guest === this.#members[0]) return
    for (const { from, owed } of this.#sent.values()) if (from === guest) owed.clear()
    await this.#invite(guest)
  }

  /** The agent begins without any state of the group. Its link with the admin works meanwhile. */
  async #invite(guest: Guest): Promise<void> {
    const [room, admin] = [this.#room, this.#members[0] as Guest]
    await guest.groups.close()
    // Messages that wait for an earlier one are unread, and are lost with the machine.
    for (const [key, value] of guest.records) {
      const [text = ''] = /message \d+$/.exec(Buffer.from(value).toString('latin1')) ?? []
      if (key.includes('/held/')) this.#sent.get(text)?.owed.delete(guest)
    }
    guest.records.clear()
    await room.restart(guest)
    for (const { heard, forgotten } of this.#sent.values())
      if (heard.has(guest)) forgotten.add(guest)
    room.forbidden.delete(`${admin.agent} ${guest.agent}`)
    room.stalled.delete(`${admin.agent} ${guest.agent}`)
    room.stalled.delete(`${guest.agent} ${admin.agent}`)
    await room.add(admin, guest, this.#id)
  }

  async #heal(isDone: () => boolean): Promise<void> {
    this.#room.stalled.clear()
    for (let round = 0; round < 3 || (round < 200 && !isDone()); round += 1) {
      await this.#room.reunite()
      await this.#listen()
    }
  }

  async #checkRemoval(removed: Guest): Promise<void> {
    this.#room.forbidden.clear()
    // The admin's last notice could not leave, and it sends none for a while.
    await this.#room.pass(11_000)
    for (const { agent } of this.#members) await removed.groups.contact(agent)
    await this.#room.settle()
    const { isMember } = groupOf(removed, this.#id)
    this.#must(!isMember, `${this.#nameOf(removed)} has not learned of its removal`)
  }

  async #listen(): Promise<void> {
    for (const guest of this.#room.guests.values())
      for (const text of await read(guest, this.#id)) {
        const { readers, heard, forgotten, from } = this.#sent.get(text) as Sent
        this.#note('reads', guest, from)
        this.#must(readers.includes(guest), `${text} was not for ${this.#nameOf(guest)}`)
        this.#must(!heard.has(guest) || forgotten.delete(guest), `${text} came twice`)
        heard.add(guest)
      }
  }

  #missing(): string[] {
    return [...this.#sent].flatMap(([text, { from, owed, heard }]) =>
      [...owed]
        .filter((to) => !heard.has(to))
        .map((to) => `${text} of ${this.#nameOf(from)} to ${this.#nameOf(to)}`),
    )
  }

  get #nowMs(): number {
    return this.#room.clock.monotonicMs() - this.#startMs
  }

  #nameOf(guest: Guest): number {
    return [...this.#room.guests.values()].indexOf(guest)
  }

  #note(name: string, ...guests: Guest[]): void {
    this.#facts[name] = (this.#facts[name] ?? 0) + 1
    this.#trace.add(this.#nowMs, name, ...guests.map((guest) => this.#nameOf(guest)))
  }

  #must(condition: boolean, what: string): void {
    if (condition) return
    const states = this.#members.map((guest) => {
      const { epoch, authenticator, members } = groupOf(guest, this.#id)
      const faults = [...new Set(guest.faults.slice(-8))].join(' ')
      return `${this.#nameOf(guest)}: epoch ${epoch} ${authenticator.slice(0, 6)}, ${members.length} members; ${faults}`
    })
    const lines = [...this.#trace.tail(30), ...states]
    throw new Violation(`${what} (seed ${this.#random.seed})\n${lines.join('\n')}`)
  }
}
