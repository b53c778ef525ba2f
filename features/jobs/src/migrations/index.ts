// The SQL that brings `jobs.sqlite` from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'
import { journalLane } from '../limits.ts'

const toFormat2 = `
  ALTER TABLE job ADD COLUMN waiting_lane INTEGER;
  ALTER TABLE job ADD COLUMN history TEXT;
  UPDATE job SET waiting_lane = lane WHERE state = 0;
  DROP INDEX job_turn;
  CREATE INDEX job_turn ON job (queue, waiting_lane, priority DESC) WHERE state = 0;
  CREATE INDEX job_age ON job (state, queue);
  CREATE TABLE paused (queue TEXT PRIMARY KEY) WITHOUT ROWID`

const toFormat3 = `
  ALTER TABLE job ADD COLUMN journal TEXT;
  CREATE TABLE journal (
    seq INTEGER NOT NULL, number INTEGER NOT NULL, kind INTEGER NOT NULL, name TEXT NOT NULL,
    at INTEGER NOT NULL, data BLOB, UNIQUE (seq, number));
  CREATE TABLE rate (queue TEXT PRIMARY KEY, recent TEXT NOT NULL);
  CREATE TABLE ordering (number INTEGER PRIMARY KEY, key TEXT NOT NULL, id TEXT NOT NULL UNIQUE);
  CREATE INDEX ordering_key ON ordering (key)`

/** The jobs that have begun move to the lanes of the first version (job-versions.ts). */
const toFormat4 = `
  CREATE TABLE name (seq INTEGER PRIMARY KEY, words TEXT NOT NULL, key TEXT, labels TEXT);
  UPDATE job SET waiting_lane = waiting_lane + ${journalLane} WHERE state = 0
    AND (journal ->> 'steps' > 0 OR journal ->> 'length' >
      iif(json_array_length(journal, '$.children') > 0, 1, 2) * (journal ->> 'messages'))`

const toFormat5 = `
  CREATE TABLE lost (seq INTEGER NOT NULL, what TEXT NOT NULL, PRIMARY KEY (seq, what)) WITHOUT ROWID;
  ${addChecksums({ job: 'journal', name: 'labels', rate: 'recent', part: 'parts', journal: 'data' })}
  ${addChecksums({ input: 'value', checkpoint: 'value', result: 'value' })}`

export const migrations: readonly string[] = [toFormat2, toFormat3, toFormat4, toFormat5]
