// The privacy account of a site's home. The guard of a running program writes it, and this only reads it.

import type { Store } from '@myelin/base'
import { parameterFault } from '@myelin/feature'
import { modelDelta } from '../../own-model/model-budget.ts'
import { TaskAccount } from '../../task-account.ts'
import type { SiteTerms } from './site-terms.ts'

/** Without a budget, it has what the experiments with noise have spent. */
export function openAccount(store: Store, { budget }: SiteTerms): Promise<TaskAccount> {
  const { epsilon = Number.POSITIVE_INFINITY, delta = modelDelta } = budget ?? {}
  return TaskAccount.open({ epsilon, delta }, store)
}

/** What was spent to hide single examples sets no bound on what is known about the whole site. */
export async function requireSameUnit(
  store: Store,
  terms: SiteTerms,
  before?: SiteTerms,
): Promise<void> {
  if (terms.budget?.per !== 'site' || before?.budget?.per === 'site') return
  // The status reports an account that cannot be read, and no experiment runs with it.
  const { uses = [] } = (await openAccount(store, terms).catch(() => undefined)) ?? {}
  const wasPerExample = before?.budget?.per === 'example'
  if (uses.some((use) => wasPerExample || ('rate' in use && use.rate < 1)))
    throw parameterFault(
      'earlier experiments have hidden only single examples, so no budget holds for the whole site; give --per example',
    )
}
