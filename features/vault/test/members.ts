// Members of a vault in memory, of which one signs and sends whatever the test likes.

import { silentLogger } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { DataKeys, Exchange, MemoryVaultStore, type Vault, type VaultRule } from '@myelin/vault'
import { encodeMsgpack } from '@myelin/wire'
import { type BatchHead, encodeHead, signedBytes } from '../src/batches/batch.ts'
import { hashContent, sealChanges } from '../src/batches/content.ts'
import type { StoredBatch } from '../src/ports.ts'
import { stampAt } from '../src/stamp.ts'
import type { VaultNetwork } from '../src/sync/network.ts'
import { encodeParcel, type Parcel } from '../src/sync/parcel.ts'
import { Copies, meet } from './copies.ts'

export interface Member {
  readonly keys: AgentKeys
  readonly vault: Vault
  readonly store: MemoryVaultStore
  readonly exchange: Exchange
}

/** Alice has founded a vault with one entry, for Bob, Carol and the liar. */
export async function members(
  seed = 'liars',
  rule: VaultRule = { may: ['read', 'write'] },
  isConnected = () => false,
) {
  const copies = new Copies(seed)
  const all = new Map<AgentId, Member>()
  const dataKeys = new DataKeys([[1, copies.key]])
  const timers: (() => void)[] = []
  const logged: string[] = []
  const posts: AgentId[] = []
  const open = (
    keys = AgentKeys.generate(copies.random),
    store = new MemoryVaultStore(),
    network: Partial<VaultNetwork> = {},
  ) => {
    const own = new DataKeys(dataKeys.entries())
    const vault = copies.open({ keys, store, dataKeys: own })
    const { wallMs } = copies.clock
    const exchange = new Exchange({
      vault,
      store,
      vaultId: copies.id,
      keys: own,
      self: keys.agent,
      random: copies.random,
      logger: { ...silentLogger, log: (level, event) => void logged.push(`${level} ${event}`) },
      keepKeys: () => {},
      clock: {
        wallMs,
        monotonicMs: wallMs,
        defer: queueMicrotask,
        setTimer: (_ms, run) => {
          timers.push(run)
          return { cancel() {} }
        },
      },
      network: {
        request: (to, parcel) => (all.get(to) as Member).exchange.receive(keys.agent, parcel),
        tell: () => {},
        post: async (to: AgentId) => void posts.push(to),
        isConnected,
        connected: () => [],
        ...network,
      },
    })
    const member = { keys, vault, store, exchange }
    all.set(keys.agent, member)
    return member
  }
  const [alice, bob, carol, liar] = [open(), open(), open(), open()] as const
  for (const { keys } of [bob, carol])
    await alice.vault.permit(keys.agent, [{ may: ['read', 'write'] }])
  await alice.vault.permit(liar.keys.agent, [rule])
  await alice.vault.set('plan', 'true')
  for (const { vault } of [bob, carol, liar]) meet(alice.vault, vault)
  copies.clock.nowMs += 1000

  const sealed = (key: string, value: string, name = key) => {
    const change = { kind: 'set', key, value: encodeMsgpack(value) } as const
    const batchKey = dataKeys.batchKey(1, new Uint8Array(16)) as Uint8Array
    return sealChanges([change], () => dataKeys.nameOf(name), batchKey) as Uint8Array
  }
  /** The first batch of a new log, unless `changed` says otherwise. */
  const signed = (content: Uint8Array, changed: Partial<BatchHead> = {}) => {
    const head = encodeHead({
      vault: copies.id,
      writer: liar.keys.publicKey,
      seq: 1,
      prev: new Uint8Array(32),
      instance: copies.random.fill(new Uint8Array(8)),
      stamp: stampAt(copies.clock.nowMs),
      permits: 3,
      epoch: 1,
      salt: new Uint8Array(16),
      contentHash: hashContent(content),
      seen: [],
      ...changed,
    })
    return { head, signature: liar.keys.sign(signedBytes(sha256(head))), content } as StoredBatch
  }
  const send = (
    to: Member,
    batches: readonly StoredBatch[],
    more: Partial<Omit<Parcel, 'batches'>> = {},
  ) => {
    const parcel = encodeParcel({
      vault: copies.id,
      wallMs: copies.clock.nowMs,
      epoch: 1,
      forkDepth: 0,
      gapsNumber: 0,
      gaps: undefined,
      isInOrder: false,
      heads: [],
      keys: [],
      batches,
      ...more,
    })
    return to.exchange.hear(liar.keys.agent, parcel)
  }
  const faultsAt = ({ exchange }: Member) =>
    exchange.suspects().find(({ agent }) => agent === liar.keys.agent)?.faults
  return {
    copies,
    alice,
    bob,
    carol,
    liar,
    open,
    sealed,
    signed,
    send,
    faultsAt,
    timers,
    posts,
    logged,
  }
}

export type Members = Awaited<ReturnType<typeof members>>

export const lastOf = ({ store }: Member) => store.batch(store.size) as StoredBatch
export const entriesOf = ({ vault }: Member) => vault.keys().map((key) => [key, vault.get(key)])
