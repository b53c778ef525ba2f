// What the features of an agent supply to its dashboard.

import type { DashboardView, Supplied } from '@myelin/feature'
import type { Slot } from './slot.ts'

/** By the running feature. */
const views = new WeakMap<object, Promise<DashboardView>>()

/** A feature with a view is opened if it has stored state, which another process may have made. */
export async function suppliedBy(slot: Slot): Promise<readonly Supplied[]> {
  const { name, dashboard, dashboardView: part } = slot.feature
  const host = slot.host as never
  if (slot.running === undefined && part !== undefined)
    // The health report says why one cannot be opened.
    await (part.isWanted?.(host) ? slot.openAnew() : slot.openIfUsed()).catch(() => {})
  const { running } = slot
  if (running === undefined) return []
  if (part === undefined)
    return dashboard === undefined
      ? []
      : [
          {
            name,
            title: dashboard.title,
            tables: async (nameOf) => dashboard.tables(running, nameOf),
          },
        ]
  const view = (): Promise<DashboardView> => {
    const opening = views.get(running) ?? part.open(running, host, slot.service as never)
    views.set(running, opening)
    opening.catch(() => views.delete(running))
    return opening
  }
  return [{ name, title: part.title, view }]
}
