// What all stores of a retained topic have in common: numbered entries, of which the oldest are
// deleted. Pure.

import type { AgentId } from '@myelin/identity'
import type { ReaderGap } from '@myelin/mail'

/** The last entry that a reader has. Its time shows whether the number still means the same entry. */
export interface Position {
  readonly cursor: number
  /** 0 if it is not known. */
  readonly timeMs: number
}

/** Where reading goes on. A new reader begins with the `oldest` entry, or behind the newest. */
export type Start = Position | 'oldest' | 'now'

export interface LogEntry extends Position {
  readonly from: AgentId
  /** Topic, type and payload, as in a session. */
  readonly body: Uint8Array
}

export interface Page {
  /** A gap stands before the entry that follows it. */
  readonly items: readonly (LogEntry | ReaderGap)[]
  readonly end: Position
  /** Whether there may be more right now. */
  readonly hasMore: boolean
}

export interface LogReader {
  /** With `mayWait`, it resolves only when there is an entry, or some seconds have passed. */
  read(start: Start, mayWait: boolean, signal: AbortSignal): Promise<Page>
}

export interface Limits {
  readonly bytesMax: number
  readonly keepMs: number
}

export interface Extent {
  readonly createdMs: number
  /** In an empty log, it is `last + 1`. */
  readonly first: number
  readonly last: number
}

/** What a log holds at present. */
export interface Contents extends Pick<Extent, 'first' | 'last'> {
  readonly bytes: number
}

/** The entry whose time `locate` needs. It need not exist. */
export function anchorOf(start: Start, { last }: Extent): number {
  return start === 'now' ? last : start === 'oldest' ? 0 : start.cursor
}

/** Says behind which entry reading goes on, and what is missing up to there. */
export function locate(
  start: Start,
  { createdMs, first, last }: Extent,
  anchorMs: number | undefined,
): { readonly after: Position; readonly gaps: readonly ReaderGap[] } {
  const beginning = { cursor: first - 1, timeMs: createdMs }
  if (start === 'oldest') return { after: beginning, gaps: [] }
  if (start === 'now') return { after: { cursor: last, timeMs: anchorMs ?? createdMs }, gaps: [] }
  const { cursor, timeMs } = start
  const isOther = anchorMs === undefined ? createdMs > timeMs : anchorMs !== timeMs
  if (cursor > last || (timeMs > 0 && isOther))
    return { after: beginning, gaps: [{ reason: 'reset' }] }
  if (cursor < beginning.cursor)
    return { after: beginning, gaps: [{ reason: 'dropped', count: beginning.cursor - cursor }] }
  return { after: { cursor, timeMs: timeMs || (anchorMs ?? createdMs) }, gaps: [] }
}

export function isEntry(item: LogEntry | ReaderGap): item is LogEntry {
  return 'body' in item
}

/** The topic or prefix itself, and the prefixes that include it, the longest first. */
export function patternsOver(pattern: string): string[] {
  const patterns = [pattern]
  for (let at = pattern.lastIndexOf('/'); at > 0; at = pattern.lastIndexOf('/', at - 1))
    patterns.push(`${pattern.slice(0, at)}/*`)
  return [...new Set([...patterns, '*'])]
}

export function includes(pattern: string, topic: string): boolean {
  return pattern.endsWith('*') ? topic.startsWith(pattern.slice(0, -1)) : pattern === topic
}
