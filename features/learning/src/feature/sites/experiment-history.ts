// Records which experiments have run at a site, how they ended, and what they spent of its privacy budget.

import { describeError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { SitesHost } from './host.ts'
import type { ProgramId } from './program.ts'
import { lastStates, type Progress } from './protocol.ts'
import { openAccount } from './site-account.ts'
import type { PastExperiment, SiteStore } from './site-store.ts'

interface HistoryParts {
  readonly host: SitesHost
  readonly store: SiteStore
  readonly from: AgentId
}

/** Resolves with the function that records the end. Neither rejects, since the privacy account does not depend on them. */
export async function recordStart(
  { name, digest }: ProgramId,
  parts: HistoryParts,
): Promise<(last: Progress) => Promise<void>> {
  const { host, store, from } = parts
  const nowMs = () => Math.floor(host.clock.wallMs())
  const save = (one: PastExperiment) =>
    store
      .saveExperiment(one)
      .catch((error) => host.logger.log('warn', 'site-failed', { reason: describeError(error) }))
  const begun = { from, name, digest, startedMs: nowMs(), spentBefore: await spentAt(parts) }
  await save(begun)
  return async ({ state, detail }) => {
    const end = {
      atMs: nowMs(),
      state: lastStates.find((one) => one === state) ?? 'stopped',
      detail,
    }
    await save({ ...begun, end, spentAfter: await spentAt(parts) })
  }
}

async function spentAt({ host, store }: HistoryParts): Promise<number | undefined> {
  const site = await store.site().catch(() => undefined)
  const account = site && (await openAccount(host.home.store, site.terms).catch(() => undefined))
  return Number.isFinite(account?.spent) ? account?.spent : undefined
}
