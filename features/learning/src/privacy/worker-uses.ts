// The stored account of a worker: `uses` are those of its ledger.
//
// Version 1 has no hash, and has the noise of a whole sum where the members shared it. It does not say how many they
// were, so such a use counts as the smallest share that a member can have had.

import type { Store } from '@myelin/base'
import { aggregationMembersMax } from '../limits.ts'
import { quorumOf } from '../quorum.ts'
import { type AccountFields, type AccountFormat, loadAccount, saveAccount } from './account-file.ts'
import { type PrivacyBudget, PrivacyLedger, type PrivacyUse } from './ledger.ts'

const version = 2
const gaussianFields = ['rate', 'noise', 'steps']
const skellamFields = ['scale', 'values', 'noise', 'steps']

const format: AccountFormat<readonly PrivacyUse[]> = {
  key: 'privacy-account.json',
  mend: 'restore it, or delete it to let this worker begin with the whole budget again',
  read: ({ version: found, uses }, isWhole) => {
    if (!Array.isArray(uses) || !uses.every(isUse)) return undefined
    if (found === 1) return uses.map(withSmallestShare)
    return found === version && isWhole ? uses : undefined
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
  const { account, epsilonMin = 0 } = (await loadAccount(store, format)) ?? {}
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

function withSmallestShare(use: PrivacyUse): PrivacyUse {
  if (!('scale' in use)) return use
  return { ...use, noise: use.noise / Math.sqrt(quorumOf(aggregationMembersMax)) }
}
