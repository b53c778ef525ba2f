// The store of pages and apps, with a restart after each change and with records that fail.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RecordedVaultStore, type VaultRecords } from '../src/feature/recorded-store.ts'
import { MemoryVaultStore } from '../src/memory-store.ts'
import { Copies } from './copies.ts'

const slow = { tags: ['slow'] }
const one = Uint8Array.of(1)

function newRecords() {
  const rows = new Map<string, Uint8Array>()
  const records: VaultRecords = {
    // As in IndexedDB, batch 10 comes before batch 2.
    read: async (prefix) => [...rows].filter(([key]) => key.startsWith(prefix)).sort(),
    async write(changes) {
      for (const [key, value] of changes)
        if (value === undefined) rows.delete(key)
        else rows.set(key, value)
    },
  }
  return { rows, records, open: () => RecordedVaultStore.open(records, 'v') }
}

async function fill(store: MemoryVaultStore) {
  const vault = new Copies().open({ store })
  for (let count = 0; count < 12; count += 1) await vault.set(`key${count}`, count)
  return vault
}

function contentOf(store: MemoryVaultStore) {
  const places = Array.from({ length: store.size }, (_, at) => at + 1)
  return {
    batches: places.map((place) => store.batch(place)?.content.join()),
    notes: places.map((place) => store.note('effects', { place, step: 0 })?.join()),
    cells: Array.from(
      store.allCells(),
      ({ name, slot, stamp, place }) => `${[name, slot, stamp, place]}`,
    ).sort(),
    ends: store.ends().map(({ log, seq, id, stamp }) => `${[log, seq, id, stamp]}`),
    rest: [store.record('a/b'), store.keyPage(90), store.keyPage(91)],
  }
}

test('after each change and a restart, it holds what a store in memory holds', slow, async () => {
  const [{ open }, model] = [newRecords(), new MemoryVaultStore()]
  const changes: ((store: MemoryVaultStore) => unknown)[] = [
    fill,
    (store) => [2, 9, 10, 12].map((place) => store.keepNote('effects', { place, step: 0 }, one)),
    (store) => store.replaceBatch({ ...store.batch(3)!, content: one }),
    (store) => [5, 12, 12, 99].map((place) => store.removeBatch(place)),
    (store) => store.removeNotesFrom(9),
    (store) => store.keepRecord('a/b', one),
    (store) => store.removeRecord('a/b'),
    (store) => [90, 91].map((number) => store.keepKeyPage(number, one)),
    (store) => store.keepKeyPage(90, undefined),
    (store) => store.clearKeyPages(),
    (store) => store.removeCell([...store.allCells()].find(({ place }) => place === 4)!),
    (store) => store.clearCells(),
  ]
  for (const change of changes) {
    const [store, before] = [await open(), contentOf(model)]
    for (const each of [store, model]) await change(each)
    await store.close()
    assert.notDeepEqual(contentOf(model), before, `${change}`)
    assert.deepEqual(contentOf(await open()), contentOf(model), `${change}`)
  }
})

test('after a failed write nothing more is stored, so the records have no gap', slow, async (t) => {
  const { rows, records, open } = newRecords()
  const vault = await fill(await open())
  const before = new Map(rows)
  t.mock.method(records, 'write', () => Promise.reject(new Error('no room')), { times: 1 })
  for (const key of ['lost', 'later'])
    await assert.rejects(async () => vault.set(key, 1), /no room/)
  assert.deepEqual(rows, before)
  rows.delete('vaults/v/batch/2')
  await assert.rejects(open(), /a batch is missing/)
})
