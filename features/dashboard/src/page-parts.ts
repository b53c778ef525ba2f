// A page of a view as parts, so that a change to one row sends only that row. Pure, and also part of the page.

import type { ViewBlock, ViewNeeds, ViewPage } from '@myelin/feature'

type Parts = Readonly<Record<string, unknown>>

const listKeys = ['rows', 'spans', 'cards'] as const

export function isPagePart(name: string): boolean {
  return name === 'page' || name.startsWith('page:')
}

export function splitPage({ blocks, ...head }: ViewPage): Parts {
  const parts = new Map<string, unknown>()
  const add = (wished: string, value: unknown): string => {
    let name = wished
    for (let count = 2; parts.has(`page:${name}`); count += 1) name = `${wished} ${count}`
    parts.set(`page:${name}`, value)
    return name
  }
  const names = blocks.map((block) => {
    const key = listKeys.find((one) => one in block)
    if (key === undefined) return add(block.id, block)
    const items: readonly { readonly key: string }[] = Object(block)[key]
    return add(block.id, { ...block, [key]: items.map((item) => add(item.key, item)) })
  })
  return { ...Object.fromEntries(parts), page: { ...head, blocks: names } }
}

/** Null if there is no such page. `used` are the names of its parts. */
export function joinPage(parts: Parts): {
  readonly page: ViewPage | null
  readonly used: ReadonlySet<string>
} {
  const used = new Set(['page'])
  const take = (name: string): Parts => {
    used.add(`page:${name}`)
    return parts[`page:${name}`] as Parts
  }
  const head = parts.page as
    | (Omit<ViewPage, 'blocks'> & { readonly blocks: readonly string[] })
    | null
  const blocks = head?.blocks.map(take).map((block) => {
    const key = listKeys.find((one) => one in block)
    return key === undefined ? block : { ...block, [key]: (block[key] as string[]).map(take) }
  })
  return { page: head && { ...head, blocks: blocks as unknown as ViewBlock[] }, used }
}

/** Whether "Needs you" has cards for what a failing check reports, so that the check would count it twice. */
export function isOnCard(
  { about, check = '' }: { readonly about: string; readonly check?: string },
  needs: readonly (Pick<ViewNeeds, 'checks'> & { readonly name: string })[],
): boolean {
  if (about === 'mail' && check === 'dead-letters') return true
  if (about === 'assistants' && check === 'held-letters') return true
  return needs.some(({ name, checks }) => name === about && checks?.includes(check))
}
