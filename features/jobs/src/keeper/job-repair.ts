// Makes the tables of `jobs.sqlite` agree after a repair of the file. A job that lacks something cannot go on.

import { damagedChecksum, type Tables } from '@myelin/storage'
import { jobStates } from '../backend.ts'

/** Which values of which jobs damage has destroyed. `what` is the name of their table. */
export const lostSchema =
  'CREATE TABLE lost (seq INTEGER NOT NULL, what TEXT NOT NULL, PRIMARY KEY (seq, what)) WITHOUT ROWID'

/** A job with this `due` is failed when its keeper has opened the file, so that its relatives learn of it. */
export const dueToFail = -1

const lacks = (table: string): string => `seq NOT IN (SELECT seq FROM ${table})`

/** For each table of values, the jobs that should have more rows in it. */
const lacking: Readonly<Record<string, string>> = {
  input: lacks('input'),
  checkpoint: `checkpoint_at IS NOT NULL AND ${lacks('checkpoint')}`,
  result: `state = ${jobStates.indexOf('done')} AND ${lacks('result')}`,
  journal: `journal ->> 'length' > (SELECT count(*) FROM journal AS own WHERE own.seq = job.seq)`,
  part: 'parts > 0 AND parts > (SELECT total(count_parts(own.parts)) FROM part AS own WHERE own.seq = job.seq)',
}

export const valueTables: readonly string[] = Object.keys(lacking)

const lacksChild = `EXISTS (SELECT 1 FROM json_each(journal, '$.children') AS child
  WHERE journal ->> 'schedule' IS NULL AND child.value ->> 'id' NOT IN (SELECT id FROM job))`
/** It is not in the list of its key, or no job is ahead of it there. */
const waitsForNothing = `journal ->> '$.ordering.phase' = 'blocked' AND NOT EXISTS (
  SELECT 1 FROM ordering AS own JOIN ordering AS ahead USING (key) WHERE own.id = job.id AND ahead.number < own.number)`

export function reconcileJobs(database: Tables, countParts: (packed: unknown) => number): void {
  const run = (sql: string): void => database.sqlite.exec(sql)
  database.sqlite.function('count_parts', countParts)
  for (const table of ['job', 'rate', 'name', ...valueTables])
    run(`DELETE FROM ${table} WHERE checksum = ${damagedChecksum}`)
  for (const table of ['name', 'lost', ...valueTables])
    run(`DELETE FROM ${table} WHERE ${lacks('job')}`)
  for (const [table, condition] of Object.entries(lacking))
    run(`REPLACE INTO lost SELECT seq, '${table}' FROM job WHERE ${condition}`)
  run(`DELETE FROM ordering WHERE id NOT IN (SELECT id FROM job);
    UPDATE job SET due = ${dueToFail} WHERE state < 3
      AND (seq IN (SELECT seq FROM lost) OR ${lacksChild} OR ${waitsForNothing});
    DELETE FROM tally;
    INSERT INTO tally SELECT queue, ${jobStates.map((_, at) => `sum(state = ${at})`)} FROM job GROUP BY queue`)
}
