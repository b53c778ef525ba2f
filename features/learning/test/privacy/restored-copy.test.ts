import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Store } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { loadAccount, saveAccount } from '../../src/privacy/account-file.ts'
import * as restored from '../../src/privacy/restored-account.ts'

const key = 'privacy-account.json'
const load = (store: Store) => loadAccount(store, { key, mend: '', read: ({ spent }) => spent })

test("a cluster's copy of an account does not undo the mark of a restore", async () => {
  const [cluster, plain, marked, lacking] = [
    memoryStore(),
    memoryStore(),
    memoryStore(),
    memoryStore(),
  ]
  await saveAccount(cluster, key, { version: 2, spent: 3 })
  const copyTo = async (store: Store) =>
    await restored.copyAccount(store, key, (await cluster.get(key)) ?? assert.fail())
  await saveAccount(marked, key, { version: 2, spent: 1 })
  await restored.markRestored(marked, key)
  await restored.markLaterAccounts(lacking)
  for (const store of [plain, marked, lacking]) await copyTo(store)
  assert.deepEqual(await load(plain), { account: 3, epsilonMin: 0 })
  for (const store of [marked, lacking]) await assert.rejects(load(store), /counts as used up/)
  await restored.stateSpent(marked, key, 5)
  await copyTo(marked)
  assert.deepEqual(await load(marked), { account: 3, epsilonMin: 5 })
})
