// What predictions with noise have spent. The ε of all predictions add up. The sum is kept in millionths, so that ten
// times 0.1 fits a budget of 1 exactly.

import type { Store } from '@myelin/base'
import { LearningError } from '../../errors.ts'
import { type AccountFormat, loadAccount, saveAccount } from '../../privacy/account-file.ts'

const epsilonParts = 1_000_000

const format: AccountFormat<{ readonly millionths: number }> = {
  key: 'prediction-account.json',
  mend: 'restore it from a backup, because a new account would give the whole budget again',
  read: ({ version, millionths }, isWhole) =>
    isWhole && version === 1 && typeof millionths === 'number' && millionths >= 0
      ? { millionths }
      : undefined,
}

/** Predictions that are about to be given out. `epsilon` and `budget` have at most six decimals. */
export interface PredictionCharge {
  readonly count: number
  /** The cost of each. */
  readonly epsilon: number
  readonly budget: number
}

/**
 * Stores the cost, and resolves with the ε that is spent with it. Throws `LEARNING_OPTION_INVALID`, and stores nothing,
 * if that would exceed the budget. The caller holds the lock of the folder.
 */
export async function chargePredictions(store: Store, charge: PredictionCharge): Promise<number> {
  const { count, epsilon, budget } = charge
  const [each, all] = [Math.round(epsilon * epsilonParts), Math.round(budget * epsilonParts)]
  const loaded = await loadAccount(store, format)
  const stated = Math.ceil((loaded?.epsilonMin ?? 0) * epsilonParts)
  const before = Math.max(loaded?.account?.millionths ?? 0, stated)
  const millionths = before + count * each
  if (millionths > all) {
    const left = Math.max(0, Math.floor((all - before) / each))
    throw new LearningError(
      'LEARNING_OPTION_INVALID',
      `these rows cost ε = ${(count * each) / epsilonParts}, which would exceed the budget of ${budget}: ${before / epsilonParts} is spent, and the rest is enough for ${left} of ${count} rows; nothing was given out`,
    )
  }
  await saveAccount(store, format.key, { version: 1, millionths })
  return millionths / epsilonParts
}
