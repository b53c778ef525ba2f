// What the agent of a machine keeps for its assistants, in one SQLite file: the assistants
// themselves, their letters, the owners of other machines, where assistants are, and leases.

import type { DatabaseSync } from 'node:sqlite'
import type { Logger } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { Database } from '@myelin/storage'
import type { LetterState } from '../../assistant.ts'
import type { Lease } from '../../leases.ts'
import { migrations } from '../../migrations/index.ts'
import { AsideRows } from './aside-rows.ts'
import { repairDatabase } from './database-repair.ts'
import { LetterRows, letterSchema } from './letter-rows.ts'
import { SeatClaims } from './seat-claims.ts'

/** The table `seat` has the assistants. */
const schema = `
  CREATE TABLE seat (
    id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, client TEXT NOT NULL, project TEXT NOT NULL,
    statement BLOB NOT NULL, seenMs INTEGER NOT NULL, promptedMs INTEGER NOT NULL, task TEXT NOT NULL
  ) STRICT;
  CREATE TABLE owner (id TEXT PRIMARY KEY, name TEXT NOT NULL, standing TEXT NOT NULL, sinceMs INTEGER NOT NULL) STRICT;
  CREATE TABLE machine (agent TEXT PRIMARY KEY, roster BLOB NOT NULL, seenMs INTEGER NOT NULL) STRICT;
  CREATE TABLE lease (
    project TEXT NOT NULL, pattern TEXT NOT NULL, holder TEXT NOT NULL, holderName TEXT NOT NULL, isShared INTEGER NOT NULL,
    fence INTEGER NOT NULL, sinceMs INTEGER NOT NULL, untilMs INTEGER NOT NULL, PRIMARY KEY (project, pattern, holder)
  ) STRICT;
  CREATE TABLE news (host TEXT NOT NULL, letter TEXT NOT NULL, state TEXT NOT NULL, PRIMARY KEY (host, letter, state)) STRICT;
  CREATE TABLE fact (name TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT;
  CREATE TABLE seat_claim (
    name TEXT PRIMARY KEY, wanted TEXT NOT NULL, folder TEXT NOT NULL, session INTEGER NOT NULL, process INTEGER NOT NULL
  ) STRICT;
  ${letterSchema}
`

export interface AssistantRow {
  readonly id: AgentId
  readonly name: string
  readonly client: string
  /** The key of its project. */
  readonly project: string
  /** The signed statement of the agent about it. */
  readonly statement: Uint8Array
  readonly seenMs: number
  /** When a person last gave it an order. */
  readonly promptedMs: number
  readonly task: string
}

export interface OwnerRow {
  readonly id: AgentId
  readonly name: string
  /** Letters of an owner who is `waiting` are kept until the person here decides. */
  readonly standing: 'waiting' | 'accepted' | 'refused'
  readonly sinceMs: number
}

export interface MachineRow {
  readonly agent: AgentId
  readonly roster: Uint8Array
  readonly seenMs: number
}

type FactName = 'fence' | 'approval'

export class MachineDatabase implements Disposable {
  readonly letters: LetterRows
  readonly aside: AsideRows
  readonly claims: SeatClaims
  readonly #database: DatabaseSync
  readonly #file: Database

  /** Without a path, everything is in memory. */
  constructor(path: string | undefined, logger: Logger) {
    this.#file = Database.open(path ?? ':memory:', {
      access: 'one-writer',
      format: { schema, migrations },
      pragmas: 'PRAGMA synchronous = FULL',
      inUse: (cause) => {
        const message = `another process has the assistants in ${path} open; join through that agent with "myelin mcp", stop it, or use another home`
        return new NodeError('NODE_FEATURE', message, { cause })
      },
    })
    this.#database = this.#file.sqlite
    this.aside = new AsideRows(this.#file, logger)
    this.letters = new LetterRows(this.#file, this.aside)
    this.claims = new SeatClaims(this.#database)
  }

  /** Sets aside what cannot be used. Call it before anything is read. */
  repair(nowMs: number): void {
    this.change(() => repairDatabase(this.#database, this.aside, nowMs))
  }

  /** Runs several changes as one. */
  change<Value>(work: () => Value): Value {
    return this.#database.isTransaction ? work() : this.#file.transaction(work)
  }

  assistants(): AssistantRow[] {
    return this.#database
      .prepare('SELECT * FROM seat ORDER BY name')
      .all() as unknown as AssistantRow[]
  }

  assistant(key: { readonly name: string } | { readonly id: AgentId }): AssistantRow | undefined {
    const [column, value] = 'name' in key ? ['name', key.name] : ['id', key.id]
    const row = this.#database.prepare(`SELECT * FROM seat WHERE ${column} = ?`).get(value)
    return row as unknown as AssistantRow | undefined
  }

  putAssistant({
    id,
    name,
    client,
    project,
    statement,
    seenMs,
    promptedMs,
    task,
  }: AssistantRow): void {
    this.#database
      .prepare('INSERT OR REPLACE INTO seat VALUES (?, ?, ?, ?, ?, ?, ?, ?)')
      .run(id, name, client, project, statement, seenMs, promptedMs, task)
  }

  /** Notes when an assistant was last here, when a person last spoke to it, and what it does. */
  noteAssistant(
    id: AgentId,
    news: Partial<Pick<AssistantRow, 'seenMs' | 'promptedMs' | 'task'>>,
  ): void {
    for (const name of ['seenMs', 'promptedMs', 'task'] as const) {
      const value = news[name]
      if (value !== undefined)
        this.#database.prepare(`UPDATE seat SET ${name} = ? WHERE id = ?`).run(value, id)
    }
  }

  forgetAssistant(id: AgentId): void {
    this.#database.prepare('DELETE FROM seat WHERE id = ?').run(id)
  }

  owner(id: AgentId): OwnerRow | undefined {
    const row = this.#database.prepare('SELECT * FROM owner WHERE id = ?').get(id)
    return row as unknown as OwnerRow | undefined
  }

  /** The latest first. */
  refusedOwners(): OwnerRow[] {
    return this.#database
      .prepare(`SELECT * FROM owner WHERE standing = 'refused' ORDER BY sinceMs DESC`)
      .all() as unknown as OwnerRow[]
  }

  putOwner({ id, name, standing, sinceMs }: OwnerRow): void {
    this.#database
      .prepare('INSERT OR REPLACE INTO owner VALUES (?, ?, ?, ?)')
      .run(id, name, standing, sinceMs)
  }

  /** Lets accepted owners, and their unread letters, wait for a new decision. Returns those owners. */
  doubtOwners(): AgentId[] {
    const accepted = `SELECT id FROM owner WHERE standing = 'accepted'`
    const owners = this.#file.rows(accepted).map(([id]) => id as AgentId)
    this.#database.exec(`
      UPDATE letter SET state = 'held' WHERE side = 'received' AND state IN ('unread', 'handed') AND owner IN (${accepted});
      UPDATE owner SET standing = 'waiting' WHERE standing = 'accepted'`)
    return owners
  }

  /** Notes an owner about whom the person has not decided, unless it is known. */
  noteStranger({ id, name }: Pick<OwnerRow, 'id' | 'name'>, nowMs: number): void {
    if (this.owner(id) === undefined)
      this.putOwner({ id, name, standing: 'waiting', sinceMs: nowMs })
  }

  machines(): MachineRow[] {
    return this.#database.prepare('SELECT * FROM machine').all() as unknown as MachineRow[]
  }

  putMachine({ agent, roster, seenMs }: MachineRow): void {
    this.#database
      .prepare('INSERT OR REPLACE INTO machine VALUES (?, ?, ?)')
      .run(agent, roster, seenMs)
  }

  forgetMachine(agent: AgentId): void {
    this.#database.prepare('DELETE FROM machine WHERE agent = ?').run(agent)
  }

  /** An owner that waits is remembered only as long as a letter waits for the decision. */
  forgetWaitingOwners(): void {
    this.#database.exec(
      `DELETE FROM owner WHERE standing = 'waiting' AND id NOT IN (SELECT owner FROM letter WHERE state = 'held')`,
    )
  }

  leases(): Lease[] {
    return this.#database
      .prepare('SELECT * FROM lease ORDER BY project, pattern, sinceMs')
      .all()
      .map((row) => ({ ...row, isShared: row.isShared === 1 }) as unknown as Lease)
  }

  putLease(lease: Lease): void {
    const { project, pattern, holder, holderName, isShared, fence, sinceMs, untilMs } = lease
    this.#database
      .prepare('INSERT OR REPLACE INTO lease VALUES (?, ?, ?, ?, ?, ?, ?, ?)')
      .run(project, pattern, holder, holderName, Number(isShared), fence, sinceMs, untilMs)
  }

  endLease({ project, pattern, holder }: Pick<Lease, 'project' | 'pattern' | 'holder'>): boolean {
    const { changes } = this.#database
      .prepare('DELETE FROM lease WHERE project = ? AND pattern = ? AND holder = ?')
      .run(project, pattern, holder)
    return changes === 1
  }

  /** Gives the leases of an assistant the new key of its project. */
  moveLeases(holder: AgentId, from: string, to: string): void {
    this.#database
      .prepare('UPDATE OR IGNORE lease SET project = ? WHERE holder = ? AND project = ?')
      .run(to, holder, from)
  }

  endLeases(beforeMs: number): void {
    this.#database.prepare('DELETE FROM lease WHERE untilMs <= ?').run(beforeMs)
  }

  /** Notes that a machine has to be told how far a letter has come. */
  owe(host: AgentId, letter: string, state: LetterState): void {
    this.#database.prepare('INSERT OR IGNORE INTO news VALUES (?, ?, ?)').run(host, letter, state)
  }

  owed(): { readonly host: AgentId; readonly letter: string; readonly state: LetterState }[] {
    return this.#database.prepare('SELECT * FROM news').all() as never
  }

  paid({ host, letter, state }: ReturnType<MachineDatabase['owed']>[number]): void {
    this.#database
      .prepare('DELETE FROM news WHERE host = ? AND letter = ? AND state = ?')
      .run(host, letter, state)
  }

  fact(name: FactName): number {
    return Number(
      this.#database.prepare('SELECT value FROM fact WHERE name = ?').get(name)?.value ?? 0,
    )
  }

  setFact(name: FactName, value: number): void {
    this.#database.prepare('INSERT OR REPLACE INTO fact VALUES (?, ?)').run(name, value)
  }

  [Symbol.dispose](): void {
    this.#file[Symbol.dispose]()
  }
}
