// The mail of a simulated machine: what was written and what is durable. Changes of one turn become durable together, after
// a while and in their order; a crash loses the rest. What is read to be sent or handled is durable, as on a real disk.

import { type MailStore, MemoryMailStore } from '@myelin/mail'
import type { Host, SeededRandom, Simulation } from '@myelin/testkit'

type Change = (store: MailStore) => void

interface Group {
  readonly changes: Change[]
  readonly settled: PromiseWithResolvers<void>
}

const syncMsMean = 4

/** Survives its machine's crashes: each boot gets a store of its own, made of what was durable. */
export class MailDisk {
  readonly #simulation: Simulation
  readonly #random: SeededRandom
  readonly #seed: (bytes: Uint8Array) => Uint8Array
  #durable: Change[] = []
  #crash: (() => void) | undefined

  constructor(simulation: Simulation, name: string) {
    this.#simulation = simulation
    this.#random = simulation.random(`mail disk/${name}`)
    const epoch = simulation.random(`mail epoch/${name}`).fill(new Uint8Array(8))
    this.#seed = (bytes) => {
      bytes.set(epoch.subarray(0, bytes.length))
      return bytes
    }
  }

  /** Before the machine boots anew. */
  crash(): void {
    this.#crash?.()
  }

  open(host: Host): MailStore {
    const seed = { fill: this.#seed as <Target extends Uint8Array>(target: Target) => Target }
    const [written, durable] = [new MemoryMailStore(seed), new MemoryMailStore(seed)]
    for (const change of this.#durable) for (const store of [written, durable]) change(store)
    const groups: Group[] = []
    let isSyncing = false
    let isCrashed = false
    const sync = () => {
      const [group] = groups
      if (group === undefined || isSyncing) return
      isSyncing = true
      this.#simulation.schedule(this.#random.exponential(syncMsMean), () => {
        if (isCrashed) return
        groups.shift()
        for (const change of group.changes) change(durable)
        this.#durable.push(...group.changes)
        isSyncing = false
        group.settled.resolve()
        sync()
      })
    }
    let open: Group | undefined
    const change = <Value>(work: (store: MailStore) => Value): Value => {
      if (open === undefined) {
        open = { changes: [], settled: Promise.withResolvers() }
        groups.push(open)
        // The turn ends with its microtasks.
        this.#simulation.schedule(0, () => {
          open = undefined
          if (!isCrashed) sync()
        })
      }
      open.changes.push(work)
      return work(written)
    }
    this.#crash = () => {
      isCrashed = true
    }
    void host
    return {
      epoch: written.epoch,
      settled: () => groups.at(-1)?.settled.promise ?? Promise.resolve(),
      close: () => groups.at(-1)?.settled.promise ?? Promise.resolve(),
      note: (...fact) => change((store) => store.note(...fact)),
      notes: (prefix) => written.notes(prefix),
      outboxLanes: () => written.outboxLanes(),
      post: (...mail) => change((store) => store.post(...mail)),
      outgoing: (...place) => durable.outgoing(...place),
      outboxFloor: (lane) => written.outboxFloor(lane),
      confirm: (...mails) => change((store) => store.confirm(...mails)),
      accept: (...mail) => change((store) => store.accept(...mail)),
      unreadTypes: () => written.unreadTypes(),
      unreadUse: () => written.unreadUse(),
      unread: (...place) => durable.unread(...place),
      finish: (cursor) => change((store) => store.finish(cursor)),
      history: (...place) => durable.history(...place),
      bury: (letter) => change((store) => store.bury(letter)),
      deadLetters: (...place) => written.deadLetters(...place),
      forget: (number) => change((store) => store.forget(number)),
    }
  }
}
