// Copies of a vault that talk as those of agents do, with calls in place of a session.

import { hexDecode, silentLogger } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { Exchange, type VaultNetwork } from '@myelin/vault'
import { decodeParcel, encodeParcel } from '../../../features/vault/src/sync/parcel.ts'
import type { Copy } from './own.ts'

/**
 * Gives `to` what it lacks of `from`, each batch in a parcel of its own. Returns the time for each, from
 * its bytes until it is on the disk: decoding, the check of its signature, merging and the commit.
 */
export async function receiveEach(to: Copy, from: Copy): Promise<number[]> {
  await using exchange = exchangeOf(to)
  const { replica, id } = from.vault
  const batches = replica.lackedBy(to.vault.replica.logs.heads(), { limit: 10_000 })
  const header = { vault: hexDecode(id) as Uint8Array, epoch: 1, forkDepth: 0, keys: [] }
  const rest = { gapsNumber: 0, gaps: undefined, isInOrder: true, heads: replica.logs.heads() }
  const timesMs: number[] = []
  for (const batch of batches) {
    const parcel = encodeParcel({ ...header, ...rest, wallMs: Date.now(), batches: [batch] })
    const placeBefore = to.store.size
    const startMs = performance.now()
    await exchange.hear(from.self, parcel)
    await to.store.settled()
    timesMs.push(performance.now() - startMs)
    if (to.store.size !== placeBefore + 1) throw new Error('a copy has not taken a batch')
  }
  return timesMs
}

/** Makes two copies equal. Returns the bytes of all parcels, and those without the batches in them. */
export async function meet(
  one: Copy,
  other: Copy,
): Promise<readonly [all: number, finding: number]> {
  const parcels: Uint8Array[] = []
  await using answering = exchangeOf(other)
  await using asking = exchangeOf(one, async (_to, parcel) => {
    const answer = await answering.receive(one.self, parcel)
    parcels.push(parcel, answer)
    return answer
  })
  await asking.compare(other.self)
  const lacks = (to: Copy, from: Copy) =>
    from.vault.replica.logs.heads().some((head) => to.vault.replica.lacks(head))
  if (lacks(one, other) || lacks(other, one)) throw new Error('the copies are not equal')
  const sum = (all: readonly Uint8Array[]) => all.reduce((bytes, { length }) => bytes + length, 0)
  return [sum(parcels), sum(parcels.map(withoutBatches))]
}

function withoutBatches(bytes: Uint8Array): Uint8Array {
  const parcel = decodeParcel(bytes)
  if (!parcel.ok) throw new Error(parcel.fault)
  return encodeParcel({ ...parcel.value, batches: [] })
}

function exchangeOf(
  { vault, store, keys, self }: Copy,
  request?: VaultNetwork['request'],
): Exchange {
  const network: VaultNetwork = {
    request: request ?? (() => Promise.reject(new Error('this copy asks nothing'))),
    tell: () => {},
    post: async () => {},
    isConnected: () => false,
    connected: () => [],
  }
  return new Exchange({
    vault,
    store,
    keys,
    self,
    network,
    vaultId: hexDecode(vault.id) as Uint8Array,
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    keepKeys: () => {},
  })
}
