// Cuts a list of a view into pages, by the key `page` of its address.

import type { ViewRequest } from './dashboard.ts'
import type { ViewAddress, ViewLink } from './dashboard-view.ts'

const itemsMax = 50
/** Besides these neighbours of the current page, the first and the last have a link. */
const neighboursMax = 3

/** A page that does not exist gives the nearest one. `links` is for the block, and is empty if there is only one page. */
export function pageOfList<Item>(
  all: readonly Item[],
  { path = [], query }: Pick<ViewAddress, 'path'> & Pick<ViewRequest, 'query'>,
): { readonly items: readonly Item[]; readonly links: { readonly pages?: readonly ViewLink[] } } {
  const last = Math.ceil(all.length / itemsMax)
  const current = Math.max(1, Math.min(Math.floor(Number(query.page)) || 1, last))
  const pages = Array.from({ length: last }, (_, at) => at + 1)
    .filter((page) => page === 1 || page === last || Math.abs(page - current) <= neighboursMax)
    .map((page) => ({
      label: `${(page - 1) * itemsMax + 1}–${Math.min(all.length, page * itemsMax)}`,
      to: { path, query: { ...query, page: String(page) } },
      isCurrent: page === current,
    }))
  const items = all.slice((current - 1) * itemsMax, current * itemsMax)
  return { items, links: last > 1 ? { pages } : {} }
}
