// One page of a long list, and the links to the pages beside it.

import type { ViewLink, ViewRequest } from '@myelin/feature'

export type PagePlace = Pick<ViewRequest, 'path' | 'query'>

/** `key` is that of the query which holds the number of the page. */
export function pageOf<Item>(
  all: readonly Item[],
  { path, query, key, size }: PagePlace & { readonly key: string; readonly size: number },
): { readonly items: readonly Item[]; readonly pages: { readonly pages?: readonly ViewLink[] } } {
  const count = Math.ceil(all.length / size)
  if (count <= 1) return { items: all, pages: {} }
  const current = Math.min(count, Math.max(1, Math.floor(Number(query[key])) || 1))
  const numbers = new Set([1, current - 1, current, current + 1, count])
  const pages = [...numbers]
    .filter((page) => page >= 1 && page <= count)
    .map((page) => ({
      label: `${(page - 1) * size + 1}–${Math.min(all.length, page * size)}`,
      to: { path, query: { ...query, [key]: String(page) } },
      isCurrent: page === current,
    }))
  return { items: all.slice((current - 1) * size, current * size), pages: { pages } }
}
