// Accounts in a restored folder. What was spent after the backup is unknown, so such an account counts as used up
// until its owner states the total. The field `restored` is true until then, and that total afterwards. The next
// entry charges it, and drops the field.

import type { Store } from '@myelin/base'
import { fieldsOf, laterAccountsKey, readFields, saveAccount } from './account-file.ts'

/** Leaves a damaged account as it is: it is refused anyway. */
export async function markRestored(store: Store, key: string): Promise<void> {
  const fields = await readFields(store, key)
  if (fields !== undefined) await saveAccount(store, key, { ...fields, restored: true })
}

/** Makes every account that the store lacks count as restored. */
export async function markLaterAccounts(store: Store): Promise<void> {
  await saveAccount(store, laterAccountsKey, { version: 1, restored: true })
}

/** Stores the account that a cluster has. The cluster may have been restored too, so the mark of a restore stays. */
export async function copyAccount(store: Store, key: string, bytes: Uint8Array): Promise<void> {
  const own = (await readFields(store, key)) ?? (await readFields(store, laterAccountsKey))
  const fields = fieldsOf(bytes)
  if (own?.restored === undefined || fields === undefined) await store.put(key, bytes)
  else await saveAccount(store, key, { ...fields, restored: own.restored })
}

export async function awaitsStatement(store: Store, key: string): Promise<boolean> {
  return (await readFields(store, key))?.restored === true
}

/** Resolves to false unless the account was restored and has had no entry since. */
export async function stateSpent(store: Store, key: string, epsilon: number): Promise<boolean> {
  // That file has nothing but the statement, so a damaged one is replaced.
  if (key === laterAccountsKey && (await store.get(key)) !== undefined)
    await markLaterAccounts(store)
  const fields = await readFields(store, key)
  if (fields?.restored === undefined) return false
  await saveAccount(store, key, { ...fields, restored: epsilon })
  return true
}
