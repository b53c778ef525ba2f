// Readers of changes that a test lets catch up, and what they know then.

import assert from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { AgentKeys } from '@myelin/identity'
import {
  DataKeys,
  MemoryVaultStore,
  type Vault,
  type VaultChangesOptions,
  type WatchedVaultChange,
} from '@myelin/vault'
import { Copies, meet } from '../copies.ts'

/** For vaults in memory and without timers, whose readers wait for nothing but changes. */
export class Reader {
  readonly all: WatchedVaultChange[] = []
  readonly #vault: Vault
  readonly #prefix: string
  readonly #changes: AsyncGenerator<WatchedVaultChange>
  #next: Promise<IteratorResult<WatchedVaultChange>> | undefined

  constructor(vault: Vault, options: VaultChangesOptions = {}) {
    this.#vault = vault
    this.#prefix = options.prefix ?? ''
    this.#changes = vault.changes(options)
  }

  /** Reads all that there is, up to a limit. Returns kind, key and value of what is new. */
  async read(limit = Number.POSITIVE_INFINITY): Promise<readonly unknown[][]> {
    const from = this.all.length
    while (this.all.length - from < limit) {
      this.#next ??= this.#changes.next()
      const next = await Promise.race([this.#next, setImmediate()])
      if (next === undefined || next.done) break
      this.#next = undefined
      this.all.push(next.value)
    }
    return this.all.slice(from).map(({ kind, key, value }) => [kind, key, value])
  }

  get cursor(): string {
    return this.all.at(-1)?.cursor ?? ''
  }

  /** Fails unless the changes so far add up to the values and documents of the vault. */
  assertEqual({ except = [] }: { readonly except?: readonly string[] } = {}): void {
    const known = new Map<string, { value: unknown; updates: unknown[] }>()
    for (const { kind, key, value } of this.all) {
      const entry = known.get(key) ?? { value: undefined, updates: [] }
      if (kind === 'reset') known.clear()
      else if (kind === 'delete') known.delete(key)
      else if (kind === 'set') known.set(key, { value, updates: [] })
      else if (kind === 'add') known.set(key, { ...entry, value })
      else known.set(key, { ...entry, updates: [...entry.updates, value] })
    }
    const vault = this.#vault
    const sorted = (updates: readonly unknown[]) => updates.map(String).sort()
    for (const key of except) known.delete(key)
    const keys = vault.keys(this.#prefix).filter((key) => !except.includes(key))
    assert.deepEqual([...known.keys()].sort(), keys)
    for (const [key, { value, updates }] of known)
      assert.deepEqual([value, sorted(updates)], [vault.get(key), sorted(vault.updates(key))], key)
  }
}

/** Alice has founded a vault in which Bob may write. */
export async function pair() {
  const copies = new Copies()
  const [aliceKeys, bobKeys] = [1, 2].map(() => AgentKeys.generate(copies.random)) as [
    AgentKeys,
    AgentKeys,
  ]
  const store = new MemoryVaultStore()
  const dataKeys = new DataKeys([[1, copies.key]])
  const openAlice = (own = store) => copies.open({ keys: aliceKeys, store: own, dataKeys })
  const [alice, bob] = [openAlice(), copies.open({ keys: bobKeys })]
  await alice.permit(bobKeys.agent, [{ may: ['read', 'write'] }])
  meet(alice, bob)
  const later = (ms = 10) => {
    copies.clock.nowMs += ms
  }
  return { copies, alice, bob, bobKeys, store, dataKeys, openAlice, later }
}
