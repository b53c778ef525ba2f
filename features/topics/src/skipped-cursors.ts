// Cursors that may have been given to publications which the database has no more: after a restore, or
// before a topic was forgotten. No log gives them again, so a cursor that a program has saved hides nothing.

import { cursorsMax, restoreLeap, skipsMax } from './limits.ts'
import { includes } from './log.ts'
import type { TopicDatabase } from './topic-database.ts'

/** The cursors behind `after`, up to `last`. */
export interface Skip {
  readonly after: number
  readonly last: number
}

/** What is skipped under this name holds for each new log. */
const anyTopic = ''

/** The skips of a log, the oldest first. */
export function skipsOf({ sql }: TopicDatabase, topic: string): Skip[] {
  return sql
    .rows('SELECT after, last FROM skipped WHERE topic = ? ORDER BY last', [topic])
    .map(([after, last]) => ({ after, last }) as Skip)
}

/** Returns the cursor behind which a new log begins, and notes that. Call it within a write. */
export function skipEarlierLogs(database: TopicDatabase, topic: string): number {
  const all = database.sql.rows('SELECT topic, last FROM skipped') as [string, number][]
  const related = all.filter(
    ([other]) => other === anyTopic || includes(other, topic) || includes(topic, other),
  )
  const last = related.reduce((highest, [, one]) => Math.max(highest, one), 0)
  replace(database, topic, last)
  return last
}

/** Remembers the last cursor of a log that was deleted. Call it within a write. */
export function skipDeletedLog(database: TopicDatabase, topic: string, last: number): void {
  const { sql } = database
  replace(database, topic, last)
  const deleted = 'FROM skipped WHERE topic NOT IN (SELECT topic FROM logs)'
  const [count, highest] = sql.rows(`SELECT count(*), max(last) ${deleted}`)[0] as [number, number]
  if (count <= skipsMax) return
  sql.run(`DELETE ${deleted}`)
  replace(database, anyTopic, highest)
}

/**
 * Moves all logs beyond what the original may have published after the backup. The time lets two
 * restores of one backup differ.
 */
export function skipAfterRestore(database: TopicDatabase, nowMs: number): void {
  const { sql } = database
  const highest = 'SELECT max(last) FROM (SELECT last FROM logs UNION ALL SELECT last FROM skipped)'
  const byTime = Math.min(Math.floor(nowMs), cursorsMax - 100 * restoreLeap)
  const last = Math.max(Number(sql.rows(highest)[0]?.[0]) + restoreLeap, byTime)
  database.write(() => {
    sql.run('INSERT INTO skipped SELECT topic, last, ? FROM logs', [last])
    sql.run('UPDATE logs SET first = iif(first > last, ?, first), last = ?', [last + 1, last])
    replace(database, anyTopic, last)
  })
}

function replace({ sql }: TopicDatabase, topic: string, last: number): void {
  sql.run('DELETE FROM skipped WHERE topic = ?', [topic])
  if (last > 0) sql.run('INSERT INTO skipped VALUES (?, 0, ?)', [topic, last])
}
