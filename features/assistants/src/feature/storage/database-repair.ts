// Checks the rows of the database when it is opened, by the rules that hold for new ones. What
// breaks them is set aside, so that one bad row never keeps the assistants from working. Signatures
// are checked where statements, rosters and letters are read.

import type { DatabaseSync } from 'node:sqlite'
import { utf8Length } from '@myelin/base'
import { checks } from '@myelin/wire'
import { readLease } from '../../leases.ts'
import { fenceAheadMsMax, hopsMax, taskBytesMax } from '../../limits.ts'
import { firstLine, withinBytes } from '../../plain-text.ts'
import type { AsideRows, MachineTable } from './aside-rows.ts'

type Row = Readonly<Record<string, unknown>> & { readonly rowid: number }

const isCount = checks.count.accepts

export function repairDatabase(database: DatabaseSync, aside: AsideRows, wallMs: number): void {
  const drop = (table: MachineTable, columns: string[], faultOf: (row: Row) => string | false) => {
    for (const row of rowsOf(database, table)) {
      const fault = faultOf(row)
      const key = Object.fromEntries(columns.map((column) => [column, String(row[column])]))
      if (fault !== false) aside.move(table, key, fault)
    }
  }
  const assistants = rowsOf(database, 'seat')
  for (const row of assistants) mendAssistant(database, aside, row)
  // A clock that was set back must not turn good fencing numbers into bad ones.
  const nowMs = assistants.reduce(
    (ms, { seenMs }) => Math.max(ms, isCount(seenMs) ? seenMs : 0),
    wallMs,
  )
  drop('lease', ['project', 'pattern', 'holder'], (row) => {
    const lease = readLease({ ...row, isShared: row.isShared === 1 }, nowMs)
    const isGood =
      lease !== undefined && lease.project === row.project && lease.pattern === row.pattern
    return !isGood && 'it is no valid lease'
  })
  drop('fact', ['name'], ({ name, value }) => {
    if (name !== 'fence') return false
    const isGood = isCount(value) && value <= nowMs + fenceAheadMsMax
    return !isGood && 'the fencing number is far ahead of the time'
  })
  drop('owner', ['id'], ({ sinceMs }) => !isCount(sinceMs) && 'its time is out of range')
  drop('machine', ['agent'], ({ seenMs }) => !isCount(seenMs) && 'its time is out of range')
  drop('news', ['host', 'letter', 'state'], ({ state }) => {
    return !/^(?:shown|acted|refused)$/.test(String(state)) && 'its state is not known'
  })
  // These two columns repeat what authors claim. The letters themselves stay as they are.
  database.exec(`
    UPDATE letter SET hops = min(hops, ${hopsMax}), sentMs = min(sentMs, changedMs)
    WHERE hops > ${hopsMax} OR (side = 'received' AND sentMs > changedMs)`)
}

/** The assistant stays, so that it keeps getting letters. */
function mendAssistant(database: DatabaseSync, aside: AsideRows, row: Row): void {
  const { rowid, name, seenMs, promptedMs } = row
  const task = String(row.task)
  const isLong = utf8Length(task) > taskBytesMax
  if (!isLong && isCount(seenMs) && isCount(promptedMs)) return
  const reason = isLong ? 'its task is too long' : 'its times are out of range'
  aside.copy('seat', { name: String(name) }, reason)
  database
    .prepare('UPDATE seat SET task = ?, seenMs = ?, promptedMs = ? WHERE rowid = ?')
    .run(
      withinBytes(firstLine(task, taskBytesMax), taskBytesMax),
      isCount(seenMs) ? seenMs : 0,
      isCount(promptedMs) ? promptedMs : 0,
      rowid,
    )
}

/** Integers beyond 2^53 become numbers that no check accepts. Read as usual, they would throw. */
function rowsOf(database: DatabaseSync, table: MachineTable): Row[] {
  const statement = database.prepare(`SELECT rowid AS rowid, * FROM ${table}`)
  statement.setReadBigInts(true)
  const plain = (value: unknown) => (typeof value === 'bigint' ? Number(value) : value)
  return statement
    .all()
    .map((row) => Object.entries(row).map(([column, value]) => [column, plain(value)]))
    .map((entries) => Object.fromEntries(entries) as Row)
}
