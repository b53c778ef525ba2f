// The lists of mixes that authorities sign, and the layers that follow from them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ed25519KeyPair } from '@myelin/crypto'
import { type MixList, mixLayers, openMixList, signMixList } from '@myelin/mix'

const nowMs = 1_800_000_000_000
const keyOf = (n: number) => new Uint8Array(32).fill(n)
const signed = (authority: number, agents: readonly number[]) =>
  signMixList(agents.map(keyOf), Ed25519KeyPair.fromSeed(keyOf(authority)), nowMs)

async function listOf(authority: number, agents: readonly number[]): Promise<MixList> {
  const list = openMixList(await signed(authority, agents), nowMs)
  return list.ok ? list.value : assert.fail(list.fault)
}

test('a list with any byte changed, missing or added is refused', async () => {
  const bytes = await signed(1, [7, 8])
  for (const [at, byte] of bytes.entries()) {
    assert.equal(openMixList(bytes.with(at, byte ^ 1), nowMs).ok, false, `byte ${at}`)
    assert.equal(openMixList(bytes.subarray(0, at), nowMs).ok, false, `${at} bytes`)
  }
  assert.equal(openMixList(Uint8Array.of(...bytes, 0), nowMs).ok, false)
})

test('a list counts for a day, and not before it was made', async () => {
  const bytes = await signed(1, [7])
  const hours = [-1, 0, 23.9, 24].map((hour) => openMixList(bytes, nowMs + hour * 3_600_000).ok)
  assert.deepEqual(hours, [false, true, true, false])
})

test('a mix needs most authorities, also if one names it twice or some have no list', async () => {
  const lists = [await listOf(1, [9, 9, 4, 3, 2, 1]), await listOf(2, [1, 2, 3, 4, 8])]
  const layersBy = (authorities: number) =>
    mixLayers(lists, { authorities, layers: 3 }).map((layer) => layer.map(([n]) => n))
  assert.deepEqual(layersBy(3), [[1, 4], [2], [3]])
  assert.deepEqual(layersBy(4), [[], [], []])
})
