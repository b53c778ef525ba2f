// What the steps of a running attempt ask at a broker, where no keeper answers.

import { stepTermsOf } from '../attempt-rules.ts'
import type { Lease } from '../backend.ts'
import type { StepServices } from '../journal.ts'
import { viewOf } from '../keeper/journal-state.ts'
import type { TreeStore } from '../keeper/tree-time.ts'
import { treeLookMs } from '../limits.ts'
import { isNews } from '../steps/notes.ts'
import type { BrokerRates } from './broker-rates.ts'
import { type BrokerRun, passing } from './broker-run.ts'
import type { JobNews } from './job-news.ts'
import type { RecordStore } from './record-store.ts'

interface ServiceParts {
  readonly records: RecordStore
  readonly rates: BrokerRates
  readonly news: JobNews
}

export function runServices(run: BrokerRun, parts: ServiceParts): StepServices {
  const { records, rates } = parts
  const rethrow = (error: unknown): never => {
    throw passing(error)
  }
  return {
    news: async (after, signal) => {
      if (after !== undefined) await untilNews(run, { after, signal }, parts).catch(rethrow)
      // The time comes first, so that no message from before it is missing.
      const nowMs = Math.floor(records.link.clock.wallMs())
      return viewOf((await run.reread().catch(rethrow)).record.entry, nowMs)
    },
    stepTerms: async () => stepTermsOf(run.found.record.entry),
    takeStart: (limit) => rates.takeStart(limit).catch(rethrow),
  }
}

export function waking(records: RecordStore): NonNullable<Lease['wake']> {
  return async ({ id, fence }) => {
    let isWoken = false
    try {
      const found = await records.get(records.nameOf(id))
      if (found !== undefined)
        await records.change(found, ({ states, entry }) => {
          isWoken = states.journals.wake(entry, fence)
        })
      return isWoken
    } catch (error) {
      throw passing(error)
    }
  }
}

export function treeStore(records: RecordStore): TreeStore {
  const get = (id: string) => records.get(records.nameOf(id))
  return {
    clock: records.link.clock,
    find: async (id) => (await get(id))?.record.entry,
    // No transaction spans the jobs, so another agent may have changed only some of them so far.
    settleMs: treeLookMs.first,
    skip: async (seen, skippedMs) => {
      const found = await get(seen.id)
      let hasSkipped = false
      if (found !== undefined)
        await records.change(found, ({ states, entry }) => {
          hasSkipped = states.journals.skip(entry, seen, skippedMs)
        })
      return hasSkipped
    },
  }
}

async function untilNews(
  run: BrokerRun,
  { after, signal }: { readonly after: number; readonly signal: AbortSignal | undefined },
  { records, news }: ServiceParts,
): Promise<void> {
  using changes = await news.follow(run.name)
  let found = await run.reread()
  for (let index = after; found.record.entry.state === 'running'; ) {
    if (await records.hasEntry(found, { index, dataOf: 'none' }, isNews)) return
    index = Math.max(index, found.record.entry.journal?.length ?? 0)
    const stored = await changes.next(signal)
    signal?.throwIfAborted()
    found = (stored && records.open(stored)) ?? (await run.reread())
  }
}
