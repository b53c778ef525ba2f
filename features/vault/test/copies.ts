// Copies of one vault at several agents, with a clock that the test moves, and a way to exchange what
// they lack.

import { type AgentId, AgentKeys } from '@myelin/identity'
import { SeededRandom } from '@myelin/testkit'
import { batchOf } from '../src/batches/batch.ts'
import { DataKeys } from '../src/batches/data-keys.ts'
import { MemoryVaultStore } from '../src/memory-store.ts'
import type { StoredBatch } from '../src/ports.ts'
import { Vault } from '../src/vault.ts'

const startMs = Date.UTC(2026, 0, 1)

export class Copies {
  readonly random: SeededRandom
  readonly clock = { nowMs: startMs, wallMs: () => this.clock.nowMs }
  readonly id: Uint8Array
  readonly key: Uint8Array
  #founder: AgentId | undefined

  constructor(seed = 'copies') {
    this.random = new SeededRandom(seed)
    this.id = this.random.fill(new Uint8Array(16))
    this.key = this.random.fill(new Uint8Array(32))
  }

  /** The first copy is that of the founder. */
  open({
    offsetMs = 0,
    store = new MemoryVaultStore(),
    keys = AgentKeys.generate(this.random),
    dataKeys = new DataKeys([[1, this.key]]),
  } = {}) {
    const publicKey = keys.publicKey
    this.#founder ??= keys.agent
    return new Vault({
      id: this.id,
      founder: this.#founder,
      store,
      keys: dataKeys,
      signer: { agent: keys.agent, publicKey, sign: (message) => keys.sign(message) },
      clock: { wallMs: () => this.clock.nowMs + offsetMs },
      random: this.random,
      keepKeys: () => {},
    })
  }
}

/** A backup of a store, as it is at present. */
export function backupOf(store: MemoryVaultStore): MemoryVaultStore {
  const backup = new MemoryVaultStore()
  const logs = store.logs()
  for (const log of logs) backup.addLog(log)
  for (const { number } of logs)
    backup.keepEnds(
      number,
      store.ends().filter(({ log }) => log === number),
    )
  for (let place = 1; place <= store.size; place += 1)
    backup.append(store.batch(place) as StoredBatch)
  for (const cell of store.allCells()) backup.replaceCell(cell)
  const withdrawn = logs.map(({ number }) => `withdrawn/${number}`)
  for (const name of ['instance', 'unwritten', 'gaps', 'gaps/before', ...withdrawn]) {
    const record = store.record(name)
    if (record !== undefined) backup.keepRecord(name, record)
  }
  return backup
}

/** Gives one copy what it lacks of another. Returns the faults. */
export function pull(to: Vault, from: Vault): readonly string[] {
  const { bytes } = from.replica.gaps
  if (bytes !== undefined) to.replica.takeGaps(bytes)
  return pullBatches(to, from)
}

/** The same without the list of what is gone. */
export function pullBatches(to: Vault, from: Vault): readonly string[] {
  const faults: string[] = []
  for (const stored of from.replica.lackedBy(to.replica.logs.heads(), { limit: 10_000 })) {
    const { head: headBytes, signature, content } = stored
    const batch = batchOf({ headBytes, signature, content })
    if (!batch.ok) throw new Error(batch.fault)
    const taken = to.replica.take(batch.value, { isInOrder: true })
    if (taken.ok) to.took(batch.value, taken.value)
    else faults.push(taken.fault)
  }
  return faults
}

export function meet(a: Vault, b: Vault): void {
  pull(a, b)
  pull(b, a)
}

/** The founder, and a member that may read and write. */
export async function pair() {
  const copies = new Copies()
  const alice = copies.open()
  const keys = AgentKeys.generate(copies.random)
  const bob = copies.open({ keys })
  await alice.permit(keys.agent, [{ may: ['read', 'write'] }])
  meet(alice, bob)
  return { copies, alice, bob, keys }
}
