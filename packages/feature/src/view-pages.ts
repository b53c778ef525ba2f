// Cuts a list of a view into pages, by a key of its address.

import type { ViewRequest } from './dashboard.ts'
import type { ViewAddress, ViewLink } from './dashboard-view.ts'

export interface PageTerms extends Pick<ViewAddress, 'path'>, Pick<ViewRequest, 'query'> {
  /** The key of the query that holds the number of the page. */
  readonly key?: string
  readonly size?: number
}

/** Besides these neighbours of the current page, the first and the last have a link. */
const neighboursMax = 3

/** A page that does not exist gives the nearest one. `links` is for the block, and is empty if there is only one page. */
export function pageOfList<Item>(
  all: readonly Item[],
  { path = [], query, key = 'page', size = 50 }: PageTerms,
): { readonly items: readonly Item[]; readonly links: { readonly pages?: readonly ViewLink[] } } {
  const last = Math.ceil(all.length / size)
  const current = Math.max(1, Math.min(Math.floor(Number(query[key])) || 1, last))
  const pages = Array.from({ length: last }, (_, at) => at + 1)
    .filter((page) => page === 1 || page === last || Math.abs(page - current) <= neighboursMax)
    .map((page) => ({
      label: `${(page - 1) * size + 1}–${Math.min(all.length, page * size)}`,
      to: { path, query: { ...query, [key]: String(page) } },
      isCurrent: page === current,
    }))
  const items = all.slice((current - 1) * size, current * size)
  return { items, links: last > 1 ? { pages } : {} }
}
