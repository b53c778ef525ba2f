// What the features of an agent supply to its dashboard.

import type { DashboardTable, DashboardView, ViewRequest } from '@myelin/feature'
import type { Slot } from './slot.ts'

export type Supplied = { readonly name: string; readonly title: string } & (
  | { view(): Promise<DashboardView> }
  | { tables(nameOf: ViewRequest['nameOf']): Promise<readonly DashboardTable[]> }
)

/** By the running feature. */
const views = new WeakMap<object, Promise<DashboardView>>()

/** A feature with a view is opened if it has stored state, which another process may have made. */
export async function suppliedBy(slot: Slot): Promise<readonly Supplied[]> {
  const { name, dashboard } = slot.feature
  if (dashboard === undefined) return []
  const { title } = dashboard
  const host = slot.host as never
  if (slot.running === undefined && dashboard.view !== undefined)
    // The health report says why one cannot be opened.
    await (dashboard.isWanted?.(host) ? slot.openAnew() : slot.openIfUsed()).catch(() => {})
  const { running } = slot
  if (running === undefined) return []
  if (dashboard.view === undefined)
    return [
      { name, title, tables: async (nameOf) => (await dashboard.tables?.(running, nameOf)) ?? [] },
    ]
  const view = (): Promise<DashboardView> => {
    const opening =
      views.get(running) ?? (dashboard.view?.(running, host) as Promise<DashboardView>)
    views.set(running, opening)
    opening.catch(() => views.delete(running))
    return opening
  }
  return [{ name, title, view }]
}
