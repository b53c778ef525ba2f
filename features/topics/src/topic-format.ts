// The tables of `topics.db`, and how they agree again after a repair of the file.

import { type DatabaseFormat, damagedChecksum, type Tables } from '@myelin/storage'
import { cursorsMax } from './limits.ts'
import { migrations } from './migrations/index.ts'

const schema = `
  CREATE TABLE logs (number INTEGER PRIMARY KEY, topic TEXT NOT NULL UNIQUE, created_ms INTEGER NOT NULL,
    first INTEGER NOT NULL, last INTEGER NOT NULL, last_ms INTEGER NOT NULL, bytes INTEGER NOT NULL) STRICT;
  CREATE TABLE publications (id INTEGER PRIMARY KEY, time_ms INTEGER NOT NULL, body BLOB NOT NULL,
    checksum INTEGER) STRICT;
  CREATE TABLE skipped (topic TEXT NOT NULL, after INTEGER NOT NULL, last INTEGER NOT NULL) STRICT;
  CREATE TABLE readers (number INTEGER PRIMARY KEY, source TEXT NOT NULL, topic TEXT NOT NULL,
    name TEXT NOT NULL, state TEXT NOT NULL, UNIQUE (source, topic, name)) STRICT;
  CREATE TABLE unfinished (id INTEGER PRIMARY KEY AUTOINCREMENT, reader INTEGER NOT NULL,
    is_dead INTEGER NOT NULL, attempts INTEGER NOT NULL, cursor INTEGER NOT NULL, time_ms INTEGER NOT NULL,
    sender TEXT NOT NULL, gap TEXT, body BLOB NOT NULL,
    checksum INTEGER) STRICT;
  CREATE INDEX unfinished_by_reader ON unfinished (reader, is_dead)`

export const topicFormat: DatabaseFormat = {
  schema,
  migrations,
  items: ['publications', 'unfinished'],
  reconcile,
}

/** A log reports the publications that it lacks when they are read. A reader gets a gap for those that it had fetched. */
function reconcile(database: Tables, incomplete: readonly string[]): void {
  const hit = incomplete.includes('unfinished')
    ? 'true'
    : `number IN (SELECT reader FROM unfinished WHERE checksum = ${damagedChecksum})`
  database.sqlite.exec(`
    UPDATE readers SET state = json_set(state, '$.gap', json('{"reason":"unreadable"}'),
      '$.missed', state ->> 'missed' + 1) WHERE ${hit};
    DELETE FROM unfinished WHERE checksum = ${damagedChecksum} OR reader NOT IN (SELECT number FROM readers);
    DELETE FROM publications WHERE checksum = ${damagedChecksum} OR id / ${cursorsMax} NOT IN (SELECT number FROM logs);
    UPDATE logs SET bytes = (SELECT ifnull(sum(length(body)), 0) FROM publications
      WHERE id BETWEEN number * ${cursorsMax} + first AND number * ${cursorsMax} + last)`)
}
