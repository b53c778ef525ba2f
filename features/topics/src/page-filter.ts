// Leaves of a page what one reader wants and may have. Pure.

import { decodePublicationHead } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { ReaderGap } from '@myelin/mail'
import { includes, isEntry, type LogEntry, type Page } from './log.ts'
import { itemHeadBytes } from './page-codec.ts'

export interface PageFilter {
  readonly topic: string
  /** Only entries of this publisher are wanted. */
  readonly from?: AgentId | undefined
  permits(from: AgentId, subject: { readonly type: string; readonly about: string }): boolean
}

/** Entries that are not wanted leave no gap. Those that are not permitted do. */
export function filterPage(page: Page, { topic, from, permits }: PageFilter): Page {
  const items: (LogEntry | ReaderGap)[] = []
  for (const item of page.items) {
    if (!isEntry(item)) items.push(item)
    else if (item.from === (from ?? item.from)) {
      const head = decodePublicationHead(item.body)
      if (!head.ok) items.push({ reason: 'unreadable', count: 1 })
      else if (includes(topic, head.value.topic))
        items.push(permits(item.from, head.value) ? item : { reason: 'forbidden', count: 1 })
    }
  }
  return { ...page, items }
}

/** Shortens a page to the size of the messages that its reader takes. What is too large by itself is a gap. */
export function fitPage(page: Page, messageBytesMax: number | undefined): Page {
  const items: (LogEntry | ReaderGap)[] = []
  const roomBytes = (messageBytesMax || Number.POSITIVE_INFINITY) - 2 * itemHeadBytes
  let [bytes, last]: [number, LogEntry | undefined] = [0, undefined]
  let length = 0
  for (const item of page.items) {
    const itemBytes = itemHeadBytes + (isEntry(item) ? item.body.length : 0)
    const fitting = itemBytes + itemHeadBytes > roomBytes ? undefined : item
    bytes += fitting ? itemBytes : itemHeadBytes
    if (bytes > roomBytes && last !== undefined) {
      const end = { cursor: last.cursor, timeMs: last.timeMs }
      return { items: items.slice(0, length), end, hasMore: true }
    }
    items.push(fitting ?? { reason: 'dropped', count: 1 })
    if (isEntry(item)) [last, length] = [item, items.length]
  }
  return { ...page, items }
}
