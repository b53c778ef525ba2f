// The tasks of an A2A server with all their events, in one SQLite file. What is stored here
// survives a crash, so clients can continue where they were. A task with a row that cannot be read is
// moved to the tables whose names begin with `damaged_`, and counts as unknown from then on.

import { StreamResponse, Task, TaskPushNotificationConfig } from '@a2a-js/sdk'
import { describeError, type Logger, silentLogger } from '@myelin/base'
import { GatewayError } from '@myelin/gateway'
import { checksumOf, Database, matchesChecksum, moveAside } from '@myelin/storage'
import { lockWaitMs, pageBytesMax } from '../limits.ts'
import { migrations } from '../migrations/index.ts'
import { openStates, type TaskEvent, terminalStates } from './task-events.ts'
import { readEvent, readHook, readTask } from './task-rows.ts'

const schema = `
  CREATE TABLE task (
    id TEXT PRIMARY KEY, owner TEXT NOT NULL, context TEXT NOT NULL, state INTEGER NOT NULL,
    changed TEXT NOT NULL, document TEXT NOT NULL, checksum INTEGER
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX taskOrder ON task (owner, changed DESC, id DESC);
  CREATE INDEX taskState ON task (state);
  CREATE TABLE event (
    task TEXT NOT NULL, number INTEGER NOT NULL, document TEXT NOT NULL, checksum INTEGER, PRIMARY KEY (task, number)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE hook (
    task TEXT NOT NULL, id TEXT NOT NULL, document TEXT NOT NULL, sent INTEGER NOT NULL, PRIMARY KEY (task, id)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE mark (
    name TEXT PRIMARY KEY, task TEXT NOT NULL, value TEXT NOT NULL
  ) STRICT, WITHOUT ROWID;
`

/** Who may see a task: the name of its caller and that of the agent that it asked. */
export type TaskOwner = string

export interface StoredTask {
  readonly owner: TaskOwner
  readonly task: Task
  /** The number of its last event. */
  readonly last: number
  /** The length of its JSON. */
  readonly bytes: number
}

export interface StoredEvent {
  readonly number: number
  readonly event: TaskEvent
}

export interface TaskMark {
  readonly task: string
  readonly value: string
}

export interface StoredHook {
  readonly config: TaskPushNotificationConfig
  /** The number of the last event that was offered to it. */
  readonly sent: number
}

export interface TaskFilter {
  readonly context: string | undefined
  readonly state: number | undefined
  /** Only tasks that changed after this time, in ISO 8601. */
  readonly changedAfter: string | undefined
  /** The last task of the page before. */
  readonly after: { readonly changed: string; readonly id: string } | undefined
  readonly limit: number
}

export interface TaskPage {
  readonly tasks: Task[]
  /** The tasks on all pages. */
  readonly total: number
  readonly hasMore: boolean
}

/** The tables with rows of a task, and the columns that name it. */
const taskColumns = { task: 'id', event: 'task', hook: 'task', mark: 'task' } as const

export class TaskDatabase implements Disposable {
  readonly #database: Database
  readonly #logger: Logger

  /**
   * Without a path, everything is in memory. Throws `GATEWAY_TASKS` if another process has the
   * file.
   */
  constructor(path: string | undefined, logger: Logger = silentLogger) {
    this.#logger = logger
    this.#database = open(path ?? ':memory:')
    // Tasks that have ended are checked when they are read.
    const running = this.#all(`SELECT id FROM task WHERE state IN (${openStates.join()})`)
    for (const { id } of running) this.get(id as string)
  }

  /** False after the end of the server. Work that goes on then changes nothing. */
  get isOpen(): boolean {
    return this.#database.sqlite.isOpen
  }

  get(id: string): StoredTask | undefined {
    const row = this.#get(
      'SELECT owner, document, checksum, (SELECT max(number) FROM event WHERE task = id) AS last FROM task WHERE id = ?',
      id,
    )
    if (row === undefined) return undefined
    const document = row.document as string
    const task = this.#read(id, () => readTask(id, documentOf(row)))
    const bytes = Buffer.byteLength(document)
    return task && { owner: row.owner as string, task, last: row.last as number, bytes }
  }

  /** Stores an event with the task that results from it. Returns its number. */
  put(owner: TaskOwner, task: Task, event: TaskEvent): number {
    const { id, contextId, status } = task
    const document = JSON.stringify(Task.toJSON(task))
    const written = JSON.stringify(StreamResponse.toJSON({ payload: event }))
    return this.#database.transaction(() => {
      this.#run(
        `INSERT INTO task VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (id) DO UPDATE
         SET state = excluded.state, changed = excluded.changed, document = excluded.document, checksum = excluded.checksum`,
        ...[
          id,
          owner,
          contextId,
          status?.state ?? 0,
          status?.timestamp ?? '',
          document,
          checksumOf(document),
        ],
      )
      const row = this.#get(
        `INSERT INTO event SELECT ?1, coalesce(max(number), 0) + 1, ?2, ?3 FROM event WHERE task = ?1
         RETURNING number`,
        id,
        written,
        checksumOf(written),
      )
      return row?.number as number
    })
  }

  /** The events after a number, oldest first. */
  events(task: string, after: number, limit: number): StoredEvent[] {
    const rows = this.#all(
      'SELECT number, document, checksum FROM event WHERE task = ? AND number > ? ORDER BY number LIMIT ?',
      ...[task, after, limit],
    )
    const read = () =>
      rows.map((row) => ({
        number: row.number as number,
        event: readEvent(documentOf(row)),
      }))
    return this.#read(task, read) ?? []
  }

  /** The tasks of an owner, the one that changed last first. */
  list(owner: TaskOwner, filter: TaskFilter): TaskPage {
    const { context = null, state = null, changedAfter = null, after, limit } = filter
    const where = `owner = ? AND (?2 IS NULL OR context = ?2) AND (?3 IS NULL OR state = ?3)
      AND (?4 IS NULL OR changed > ?4)`
    const values = [owner, context, state, changedAfter]
    const rows = this.#all(
      `SELECT id FROM task WHERE ${where} AND (?5 IS NULL OR (changed, id) < (?5, ?6))
       ORDER BY changed DESC, id DESC LIMIT ?7`,
      ...[...values, after?.changed ?? null, after?.id ?? null, limit + 1],
    )
    const tasks: Task[] = []
    let bytes = 0
    let taken = 0
    for (; taken < Math.min(rows.length, limit) && bytes < pageBytesMax; taken += 1) {
      const stored = this.get(rows[taken]?.id as string)
      if (stored !== undefined) tasks.push(stored.task)
      bytes += stored?.bytes ?? 0
    }
    const hasMore = taken < rows.length
    // All tasks of this page were damaged, so none can name where the next one begins.
    if (hasMore && tasks.length === 0) return this.list(owner, filter)
    const total = this.#get(`SELECT count(*) AS total FROM task WHERE ${where}`, ...values)?.total
    return { tasks, total: total as number, hasMore }
  }

  /** How many tasks of an owner are in one of these states. */
  count(owner: TaskOwner, states: readonly number[]): number {
    const marks = states.map(() => '?').join()
    const query = `SELECT count(*) AS total FROM task WHERE owner = ? AND state IN (${marks})`
    return this.#get(query, owner, ...states)?.total as number
  }

  hooks(task: string): StoredHook[] {
    const rows = this.#all('SELECT document, sent FROM hook WHERE task = ? ORDER BY id', task)
    const read = () =>
      rows.map((row) => ({ config: readHook(row.document as string), sent: row.sent as number }))
    return this.#read(task, read) ?? []
  }

  tasksWithHooks(): string[] {
    return this.#all('SELECT DISTINCT task FROM hook').map(({ task }) => task as string)
  }

  putHook({ config, sent }: StoredHook): void {
    const document = JSON.stringify(TaskPushNotificationConfig.toJSON(config))
    const { taskId, id } = config
    this.#run('INSERT OR REPLACE INTO hook VALUES (?, ?, ?, ?)', taskId, id, document, sent)
  }

  hookSent(task: string, id: string, sent: number): void {
    this.#run('UPDATE hook SET sent = ? WHERE task = ? AND id = ?', sent, task, id)
  }

  deleteHook(task: string, id: string): void {
    this.#run('DELETE FROM hook WHERE task = ? AND id = ?', task, id)
  }

  /** Lets an agent find a task again by something of its own, such as the id of a letter. */
  mark(name: string, { task, value }: TaskMark): void {
    this.#run('INSERT OR REPLACE INTO mark VALUES (?, ?, ?)', name, task, value)
  }

  marked(name: string): TaskMark | undefined {
    const row = this.#get('SELECT task, value FROM mark WHERE name = ?', name)
    return row && { task: row.task as string, value: row.value as string }
  }

  /** The tasks of an agent that are in one of these states, whoever their clients are. */
  unfinished(agent: string, states: readonly number[]): string[] {
    const marks = states.map(() => '?').join()
    const query = `SELECT id FROM task WHERE state IN (${marks}) AND owner GLOB ?`
    const pattern = `${agent.replace(/[*?[]/g, '[$&]')}/*`
    return this.#all(query, ...states, pattern).map(({ id }) => id as string)
  }

  /** The tasks of a client at all agents that are in one of these states, and changed after a time. */
  ofCaller(caller: string, states: readonly number[], after = ''): string[] {
    const query = `SELECT id FROM task WHERE state IN (${states.join()})
      AND substr(owner, instr(owner, '/') + 1) = ? AND changed >= ?`
    return this.#all(query, caller, after).map(({ id }) => id as string)
  }

  /** The tasks of a context that are in one of these states, the one that changed last first. */
  inContext(owner: TaskOwner, context: string, states: readonly number[]): string[] {
    const query = `SELECT id FROM task WHERE owner = ? AND context = ? AND state IN (${states.join()})
      ORDER BY changed DESC, id DESC`
    return this.#all(query, owner, context).map(({ id }) => id as string)
  }

  /** Those who have a task with a mark whose name begins with this word. */
  owners(word: string): TaskOwner[] {
    const query = 'SELECT DISTINCT owner FROM mark JOIN task ON id = mark.task WHERE name GLOB ?'
    return this.#all(query, `${word} *`).map(({ owner }) => owner as string)
  }

  /** Deletes tasks in these states that have not changed since a time in ISO 8601. */
  forget(states: readonly number[], before: string): void {
    const marks = states.map(() => '?').join()
    this.#run(`DELETE FROM task WHERE changed < ? AND state IN (${marks})`, before, ...states)
    for (const table of ['event', 'hook', 'mark'])
      this.#run(`DELETE FROM ${table} WHERE task NOT IN (SELECT id FROM task)`)
  }

  /** Deletes the tasks that ended before a time, and shrinks the file. Returns their number. */
  clean(before: string): number {
    const count = () => this.#get('SELECT count(*) AS total FROM task')?.total as number
    const all = count()
    this.#database.transaction(() => this.forget(terminalStates, before))
    this.#database.sqlite.exec('VACUUM')
    return all - count()
  }

  [Symbol.dispose](): void {
    this.#database[Symbol.dispose]()
  }

  /** Returns undefined if `read` throws, and sets the task aside then. */
  #read<Value>(task: string, read: () => Value): Value | undefined {
    try {
      return read()
    } catch (error) {
      this.#database.transaction(() => {
        for (const [table, column] of Object.entries(taskColumns))
          moveAside(this.#database, { table, key: { [column]: task }, into: `damaged_${table}` })
      })
      this.#logger.log('warn', 'a2a-task-set-aside', { task, reason: describeError(error) })
      return undefined
    }
  }

  #get(query: string, ...values: (string | number | null)[]) {
    return this.#database.statement(query).get(...values)
  }

  #all(query: string, ...values: (string | number | null)[]) {
    return this.#database.statement(query).all(...values)
  }

  #run(query: string, ...values: (string | number | null)[]) {
    this.#database.run(query, values)
  }
}

function documentOf({ document, checksum }: Record<string, unknown>): string {
  if (!matchesChecksum(document, checksum)) throw new Error('it does not match its checksum')
  return document as string
}

function open(path: string): Database {
  const unknown = (found: number): GatewayError => {
    const message = `${path} has the format ${found}, which only a later version reads`
    return new GatewayError('GATEWAY_TASKS', message, { kind: 'fatal' })
  }
  const inUse = (cause: unknown): GatewayError => {
    const message = `${path} cannot be opened; if another A2A server uses this home, stop it first`
    return new GatewayError('GATEWAY_TASKS', message, { cause, kind: 'usage' })
  }
  return Database.open(path, {
    access: 'one-writer',
    format: { schema, migrations, unknown },
    lockWaitMs,
    inUse,
  })
}
