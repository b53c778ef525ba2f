// The stored account of a worker: `uses` are those of its ledger.

import type { Store } from '@myelin/base'
import { type AccountFields, type AccountFormat, loadAccount, saveAccount } from './account-file.ts'
import { type PrivacyBudget, PrivacyLedger, type PrivacyUse } from './ledger.ts'

/** Where the account lies in a store. */
export const usesKey = 'privacy-account.json'

const version = 2
const gaussianFields = ['rate', 'noise', 'steps']
const skellamFields = ['scale', 'values', 'noise', 'steps']

const format: AccountFormat<{ readonly version: number; readonly uses: readonly PrivacyUse[] }> = {
  key: usesKey,
  mend: 'restore it, or delete it to let this worker begin with the whole budget again',
  read: ({ version: found, uses }, isWhole) => {
    if (!Array.isArray(uses) || !uses.every(isUse)) return undefined
    return found === 1 || (found === version && isWhole) ? { version: found, uses } : undefined
  },
}

export async function saveUses(store: Store, uses: readonly PrivacyUse[]): Promise<void> {
  await saveAccount(store, format.key, { version, uses })
}

/** Resolves to undefined if there is no account. Throws `LEARNING_OPTION_INVALID` for a damaged one. */
export async function loadUses(
  store: Store,
  budget: PrivacyBudget,
): Promise<readonly PrivacyUse[] | undefined> {
  const { account: stored, epsilonMin = 0 } = (await loadAccount(store, format)) ?? {}
  const account =
    stored?.version === 1
      ? stored.uses.map((await import('../migrations/worker-uses.ts')).useToVersion2)
      : stored?.uses
  if (epsilonMin === 0) return account
  const uses = account ?? []
  const last = uses.at(-1)
  // What the owner has stated beyond the account counts as more steps of the last kind.
  const kind = last ?? { rate: 1, noise: 100 }
  const withSteps = (steps: number): PrivacyUse[] => [...uses, { ...kind, steps }]
  const isEnough = (steps: number) => {
    const ledger = new PrivacyLedger(budget)
    ledger.charge({ ...kind, steps }, ...uses)
    // Beyond the budget, no task is entered, so the statement stays in the file.
    return ledger.spent >= epsilonMin || ledger.spent > budget.epsilon
  }
  if (isEnough(0)) return uses
  let [low, high] = [0, 1]
  while (!isEnough(high)) [low, high] = [high, 2 * high]
  while (high - low > Math.max(1, high / 100)) {
    const middle = Math.floor((low + high) / 2)
    if (isEnough(middle)) high = middle
    else low = middle
  }
  return withSteps(high)
}

function isUse(use: AccountFields): boolean {
  const fields = 'scale' in use ? skellamFields : gaussianFields
  const arePositive = fields.every((name) => Number.isFinite(use[name]) && Number(use[name]) > 0)
  return arePositive && !(Number(use.rate) > 1)
}
