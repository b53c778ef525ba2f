// The format of `jobs.sqlite`, and a job as one of its rows.

import type { SQLInputValue } from 'node:sqlite'
import { checksumOf, type DatabaseFormat, type Row } from '@myelin/storage'
import { jobStates, type Position } from '../backend.ts'
import { migrations } from '../migrations/index.ts'
import { type JobEntry, versionedLane } from './job-entry.ts'
import { lostSchema, reconcileJobs, valueTables } from './job-repair.ts'
import { countParts, valuesSchema } from './job-values.ts'
import { namesSchema } from './name-rows.ts'
import { limitsSchema } from './queue-limits.ts'

const schema = `
  CREATE TABLE job (
    seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, queue TEXT NOT NULL, submitter TEXT NOT NULL,
    created INTEGER NOT NULL, lane INTEGER NOT NULL, priority INTEGER NOT NULL, attempts INTEGER NOT NULL,
    backoff INTEGER NOT NULL, time_limit INTEGER, keep INTEGER NOT NULL, trace TEXT,
    state INTEGER NOT NULL, due INTEGER, attempt INTEGER NOT NULL, fence INTEGER NOT NULL,
    serial INTEGER NOT NULL, worker TEXT, started INTEGER, ended INTEGER, error TEXT,
    parts INTEGER NOT NULL, part_bytes INTEGER NOT NULL, marks TEXT, checkpoint_at INTEGER,
    waiting_lane INTEGER, history TEXT, journal TEXT, checksum INTEGER);
  CREATE INDEX job_turn ON job (queue, waiting_lane, priority DESC) WHERE state = 0;
  CREATE INDEX job_age ON job (state, queue);
  CREATE INDEX job_due ON job (due) WHERE due IS NOT NULL;
  CREATE TABLE paused (queue TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE tally (
    queue TEXT PRIMARY KEY, waiting INTEGER, delayed INTEGER, running INTEGER,
    done INTEGER, dead INTEGER, cancelled INTEGER) WITHOUT ROWID;
  ${valuesSchema};
  ${limitsSchema};
  ${namesSchema};
  ${lostSchema}`

export const format: DatabaseFormat = {
  schema,
  migrations,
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
