// The format of `jobs.sqlite`, and a job as one of its rows.

import type { SQLInputValue } from 'node:sqlite'
import { addChecksums, checksumOf, type DatabaseFormat, type Row } from '@myelin/storage'
import { jobStates, type Position } from '../backend.ts'
import { journalLane } from '../limits.ts'
import { type JobEntry, versionedLane } from './job-entry.ts'
import { lostSchema, reconcileJobs, valueTables } from './job-repair.ts'
import { countParts, journalSchema, valuesSchema } from './job-values.ts'
import { namesSchema } from './name-rows.ts'
import { limitsSchema } from './queue-limits.ts'

/** What format 2 has added, apart from two columns of `job`. */
const additions = `
  CREATE INDEX job_turn ON job (queue, waiting_lane, priority DESC) WHERE state = 0;
  CREATE INDEX job_age ON job (state, queue);
  CREATE TABLE paused (queue TEXT PRIMARY KEY) WITHOUT ROWID`

/** What format 5 has added. */
const checksums = Object.entries({
  job: 'journal',
  input: 'value',
  checkpoint: 'value',
  result: 'value',
  part: 'parts',
  journal: 'data',
  name: 'labels',
  rate: 'recent',
}).reduce((sql, [table, column]) => `${sql}; ${addChecksums(table, column)}`, lostSchema)

const schema = `
  CREATE TABLE job (
    seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, queue TEXT NOT NULL, submitter TEXT NOT NULL,
    created INTEGER NOT NULL, lane INTEGER NOT NULL, priority INTEGER NOT NULL, attempts INTEGER NOT NULL,
    backoff INTEGER NOT NULL, time_limit INTEGER, keep INTEGER NOT NULL, trace TEXT,
    state INTEGER NOT NULL, due INTEGER, attempt INTEGER NOT NULL, fence INTEGER NOT NULL,
    serial INTEGER NOT NULL, worker TEXT, started INTEGER, ended INTEGER, error TEXT,
    parts INTEGER NOT NULL, part_bytes INTEGER NOT NULL, marks TEXT, checkpoint_at INTEGER,
    waiting_lane INTEGER, history TEXT, journal TEXT);
  ${additions};
  CREATE INDEX job_due ON job (due) WHERE due IS NOT NULL;
  CREATE TABLE tally (
    queue TEXT PRIMARY KEY, waiting INTEGER, delayed INTEGER, running INTEGER,
    done INTEGER, dead INTEGER, cancelled INTEGER) WITHOUT ROWID;
  ${valuesSchema};
  ${journalSchema};
  ${limitsSchema};
  ${namesSchema};
  ${checksums}`

const fromFormat1 = `
  ALTER TABLE job ADD COLUMN waiting_lane INTEGER;
  ALTER TABLE job ADD COLUMN history TEXT;
  UPDATE job SET waiting_lane = lane WHERE state = 0;
  DROP INDEX job_turn;
  ${additions}`

const fromFormat2 = `ALTER TABLE job ADD COLUMN journal TEXT; ${journalSchema}; ${limitsSchema}`

/** The jobs that have begun move to the lanes of the first version (job-versions.ts). */
const fromFormat3 = `${namesSchema};
  UPDATE job SET waiting_lane = waiting_lane + ${journalLane} WHERE state = 0
    AND (journal ->> 'steps' > 0 OR journal ->> 'length' >
      iif(json_array_length(journal, '$.children') > 0, 1, 2) * (journal ->> 'messages'))`

export const format: DatabaseFormat = {
  version: 5,
  schema,
  migrations: { 1: fromFormat1, 2: fromFormat2, 3: fromFormat3, 4: checksums },
  unknown: (found) => new Error(`its format ${found} is that of a newer Myelin`),
  items: [...valueTables, 'tally'],
  reconcile: (database) => reconcileJobs(database, countParts),
}

export const insert = `INSERT INTO job VALUES (${Array(29).fill('?').join()})`
export const update = `UPDATE job SET state = ?, due = ?, attempt = ?, fence = ?, serial = ?, worker = ?, started = ?,
  ended = ?, error = ?, parts = ?, part_bytes = ?, marks = ?, checkpoint_at = ?, waiting_lane = ?, history = ?,
  journal = ?, checksum = ? WHERE seq = ?`

export function changingOf(entry: JobEntry): readonly SQLInputValue[] {
  const { state, dueMs, attempt, fence, serial, worker, startedMs, endedMs, error, marks } = entry
  const journal = entry.journal === undefined ? null : JSON.stringify(entry.journal)
  return [
    jobStates.indexOf(state),
    dueMs ?? null,
    attempt,
    fence,
    serial,
    worker ?? null,
    startedMs ?? null,
    endedMs ?? null,
    error ?? null,
    entry.parts,
    entry.partBytes,
    marks.length === 0 ? null : JSON.stringify(marks),
    entry.checkpointAt ?? null,
    versionedLane(entry),
    entry.history === undefined ? null : JSON.stringify(entry.history),
    journal,
    checksumOf(journal),
  ]
}

export function entryOf(row: Row): JobEntry {
  return {
    seq: row[0],
    id: row[1],
    queue: row[2],
    submitter: row[3],
    createdMs: row[4],
    lane: row[5],
    priority: row[6],
    attempts: row[7],
    backoffMs: row[8],
    timeLimitMs: row[9] ?? undefined,
    keepMs: row[10],
    trace: row[11] ?? undefined,
    state: jobStates[row[12] as number],
    dueMs: row[13] ?? undefined,
    attempt: row[14],
    fence: row[15],
    serial: row[16],
    worker: row[17] ?? undefined,
    startedMs: row[18] ?? undefined,
    endedMs: row[19] ?? undefined,
    error: row[20] ?? undefined,
    parts: row[21],
    partBytes: row[22],
    marks: row[23] === null ? [] : (JSON.parse(row[23] as string) as Position[]),
    checkpointAt: row[24] ?? undefined,
    history: row[26] === null ? undefined : JSON.parse(row[26] as string),
    journal: row[27] === null ? undefined : JSON.parse(row[27] as string),
  } as JobEntry
}
