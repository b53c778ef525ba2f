// Members of an encrypted group come and go, and restart, and two of them never reach each other. The
// admin renews the group, and is lost and replaced. In the end, one member stays away for good. All
// others have read each message once, and an answer after its question unless that was reported as a gap.

import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { eventually, SeededRandom, Trace } from '@myelin/testkit'
import { type Scenario, type ScenarioResult, Violation } from './scenario.ts'

interface Sent {
  readonly id: string
  readonly from: Guest
  /** The last message that its sender had read. */
  readonly question: Sent | undefined
  readonly readBy: Set<Guest>
}

const name = 'room'

export const groupAbsencesScenario: Scenario = {
  name: 'group-absences',
  describes: 'the members of an encrypted group deliver what an absent one has sent',
  seeds: 5,
  freshSeeds: 1,
  run: (seed) => simulateAbsences(seed, 60),
}

export function simulateAbsences(seed: number, stepCount: number): Promise<ScenarioResult> {
  return new AbsenceRun(seed).run(stepCount)
}

class AbsenceRun {
  readonly #random: SeededRandom
  readonly #room = new Room()
  readonly #trace = new Trace()
  readonly #sent = new Map<string, Sent>()
  readonly #lastRead = new Map<Guest, Sent>()
  readonly #facts: Record<string, number> = {}
  /** The first is the admin. The last two have never met. */
  #members: Guest[] = []
  /** Messages of one conversation may take different generations of the group, and overtake each other. */
  #isRenewed = false

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
  }

  async run(stepCount: number): Promise<ScenarioResult> {
    const [room, random] = [this.#room, this.#random]
    const startMs = room.clock.monotonicMs()
    this.#members = (await room.group(5)).guests
    this.#connect()
    const steps = this.#steps().flatMap((step) => Array.from({ length: step[1] }, () => step))
    for (let i = 0; i < stepCount; i += 1) {
      const [[kind, , act], one] = [random.pick(steps), random.pick(this.#members)]
      this.#facts[kind] = (this.#facts[kind] ?? 0) + 1
      this.#trace.add(room.clock.monotonicMs() - startMs, kind, this.#members.indexOf(one))
      await act(one)
      await this.#listen()
    }
    await this.#finish()
    for (const { groups } of room.guests.values()) await groups.close()
    const [events, simulatedMs] = [this.#trace.count, room.clock.monotonicMs() - startMs]
    return { traceHash: this.#trace.digest(), events, simulatedMs, facts: this.#facts }
  }

  #steps(): [kind: string, weight: number, act: (one: Guest) => unknown][] {
    const [room, random] = [this.#room, this.#random]
    return [
      ['messages', 20, (one) => this.#send(one)],
      ['deliveries', 10, () => room.settle((count) => random.between(0, count - 1))],
      ['waits', 6, () => room.run(random.pick([0.5, 3]))],
      ['departures', 4, (one) => this.#setOnline(one, false)],
      ['returns', 6, (one) => this.#setOnline(one, true)],
      ['restarts', 4, (one) => room.restart(one)],
      ['commits', 2, (one) => groupOf(one, name).update()],
      ['renewals', 1, () => this.#renew()],
    ]
  }

  async #send(from: Guest): Promise<void> {
    const text = `message ${this.#sent.size}`
    const id = await groupOf(from, name).send('note', bytes(text))
    this.#sent.set(text, { id, from, question: this.#lastRead.get(from), readBy: new Set([from]) })
  }

  async #renew(): Promise<void> {
    const admin = this.#members[0] as Guest
    this.#isRenewed = true
    await admin.groups.renew(groupOf(admin, name), { suite: 1 })
  }

  async #setOnline(guest: Guest, isOnline: boolean): Promise<void> {
    guest.isOnline = isOnline
    this.#connect()
    if (isOnline) for (const { agent } of this.#members) await guest.groups.contact(agent)
  }

  /** What a member has sent waits in its outbox while it is away. */
  #connect(): void {
    const room = this.#room
    room.stalled.clear()
    room.separate(...(this.#members.slice(-2) as [Guest, Guest]))
    for (const away of this.#members.filter(({ isOnline }) => !isOnline))
      for (const other of this.#members) room.separate(away, other)
  }

  /** The admin is lost. What any other member has read reaches all, and they elect another. */
  async #finish(): Promise<void> {
    const [lost, ...others] = this.#members as [Guest, Guest, ...Guest[]]
    await this.#setOnline(lost, false)
    for (const guest of others) await this.#setOnline(guest, true)
    const missing = () =>
      [...this.#sent].flatMap(([text, { readBy }]) =>
        others.some((one) => readBy.has(one)) && !others.every((one) => readBy.has(one))
          ? text
          : [],
      )
    for (let round = 0; round < 3 || (round < 40 && missing().length > 0); round += 1) {
      await this.#room.reunite()
      await this.#listen()
    }
    this.#must(missing().length === 0, `not delivered: ${missing().join(', ')}`)
    const [candidate] = others
    for (const guest of others) await groupOf(guest, name).elect(candidate.agent)
    const isReplaced = async (): Promise<boolean> => {
      await this.#room.run(1)
      return others.every((guest) => groupOf(guest, name).charter.admins[0] === candidate.agent)
    }
    await eventually(isReplaced, { what: `a new admin (seed ${this.#random.seed})`, everyMs: 0 })
  }

  async #listen(): Promise<void> {
    for (const guest of this.#members)
      for (const text of await read(guest, name)) {
        const sent = this.#sent.get(text) as Sent
        const { question, readBy } = sent
        const isGap = this.#room.logged.some(
          ({ event, id, to }) => event === 'group-gap' && id === question?.id && to === guest.agent,
        )
        const isInOrder = question?.readBy.has(guest) !== false || isGap || this.#isRenewed
        this.#must(!readBy.has(guest), `${text} came twice`)
        this.#must(isInOrder, `${text} came before its question`)
        readBy.add(guest)
        this.#lastRead.set(guest, sent)
      }
  }

  #must(condition: boolean, what: string): void {
    if (condition) return
    throw new Violation(`${what} (seed ${this.#random.seed})\n${this.#trace.tail(60).join('\n')}`)
  }
}
