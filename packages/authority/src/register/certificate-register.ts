// The database of the authority, in SQLite: issuers, certificates, revocation lists, tokens and
// trust bundles. Several processes may have it open. A change that has resolved survives a crash,
// because the write-ahead log is synced at each commit.
//
// Changes within one turn of the event loop share a commit, and so one sync of the disk. A replicated
// register commits them in the cluster of the authority's members first.

import type { SQLInputValue } from 'node:sqlite'
import type { CertificateProfileName, RevocationReason } from '@myelin/identity/x509'
import { Database } from '@myelin/storage'
import { storeBusyMs } from '../limits.ts'
import { type Replication, storeError, WriteQueue } from './write-queue.ts'

/** The settings that let lapsed certificates renew. */
export const recoverySettings = ['recovery', 'named recoveries', 'recovery asked', 'grace'] as const

const formatVersion = 1

const schema = `
  CREATE TABLE settings (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT;
  CREATE TABLE issuers (
    label TEXT PRIMARY KEY,
    family TEXT NOT NULL,
    generation INTEGER NOT NULL,
    created_ms INTEGER NOT NULL,
    -- Its certificate and those above it, as PEM. Empty until a requested one is there.
    chain TEXT NOT NULL,
    settings TEXT NOT NULL,
    distrusted_ms INTEGER,
    list_number INTEGER NOT NULL DEFAULT 0,
    revocations INTEGER NOT NULL DEFAULT 0,
    UNIQUE (family, generation)
  ) STRICT;
  CREATE TABLE certificates (
    id INTEGER PRIMARY KEY,
    serial BLOB NOT NULL UNIQUE,
    issuer TEXT NOT NULL REFERENCES issuers (label),
    profile TEXT NOT NULL,
    subject TEXT NOT NULL,
    certificate BLOB NOT NULL,
    issued_ms INTEGER NOT NULL,
    not_after_ms INTEGER NOT NULL,
    revoked_ms INTEGER,
    reason TEXT
  ) STRICT;
  CREATE INDEX revoked ON certificates (issuer, not_after_ms) WHERE revoked_ms IS NOT NULL;
  CREATE TABLE lists (
    issuer TEXT NOT NULL REFERENCES issuers (label),
    number INTEGER NOT NULL,
    this_update_ms INTEGER NOT NULL,
    next_update_ms INTEGER NOT NULL,
    -- How many revocations it covers: fewer than the issuer has, and it must be made anew.
    revocations INTEGER NOT NULL,
    list BLOB NOT NULL,
    PRIMARY KEY (issuer, number)
  ) STRICT;
  CREATE TABLE tokens (
    hash BLOB PRIMARY KEY,
    expires_ms INTEGER NOT NULL,
    grants TEXT NOT NULL,
    -- The hash of the key that used it, and what it got: the same key may ask again when the answer was lost.
    used_by BLOB,
    serial BLOB
  ) STRICT;
  CREATE TABLE events (
    id INTEGER PRIMARY KEY AUTOINCREMENT, at_ms INTEGER NOT NULL, event TEXT NOT NULL
  ) STRICT;
  CREATE TABLE bundles (generation INTEGER PRIMARY KEY, text TEXT NOT NULL) STRICT;
`

export interface RegisterEntry {
  readonly serialNumber: Uint8Array
  /** The label of the issuer. */
  readonly issuer: string
  readonly profile: CertificateProfileName
  readonly subject: string
  /** In DER. */
  readonly certificate: Uint8Array
  readonly issuedMs: number
  readonly notAfterMs: number
}

/** A certificate in the register. */
export interface StoredCertificate extends RegisterEntry {
  /** When the certificate was revoked, as Unix time in ms; undefined if it was not. */
  readonly revokedMs: number | undefined
  readonly reason: RevocationReason | undefined
}

export class CertificateRegister implements Disposable {
  readonly #database: Database
  readonly #writes: WriteQueue

  private constructor(database: Database) {
    this.#database = database
    this.#writes = new WriteQueue(database)
  }

  /**
   * Opens a register. `:memory:` keeps it in memory until the process ends. Throws
   * `AUTHORITY_STORE`.
   */
  static open(path: string): CertificateRegister {
    try {
      const database = Database.open(path, {
        access: 'shared',
        format: { schema, unknown: unknownFormat },
        pragmas: 'PRAGMA synchronous = FULL; PRAGMA foreign_keys = ON',
        busyMs: storeBusyMs,
      })
      return new CertificateRegister(database)
    } catch (cause) {
      throw storeError(`cannot open ${path}`, cause)
    }
  }

  /** Changes with each change of the register, by this or another process. */
  get version(): string {
    // SQLite's number only counts the commits of other connections.
    return `${this.get('PRAGMA data_version')?.data_version}.${this.#writes.commits}`
  }

  /** Whether this is a replica of a register in the cluster of the authority's members. */
  get isReplicated(): boolean {
    return this.#writes.isReplicated
  }

  /** Tells this replica from those of other members. Undefined unless it is one. */
  get replicaId(): string | undefined {
    return this.isReplicated ? this.#writes.replication?.id : undefined
  }

  /** Sets the way to the cluster. It is used as soon as any process has replicated the register. */
  attach<Made extends Replication>(make: (database: Database) => Made): Made {
    const replication = make(this.#database)
    this.#writes.replication = replication
    return replication
  }

  /** Brings a replica up to date, and does nothing for another register. Throws `AUTHORITY_MEMBERS`. */
  async catchUp(options?: { readonly isLocal?: boolean }): Promise<void> {
    if (this.isReplicated) await this.#writes.replication?.catchUp(options)
  }

  get(sql: string, ...values: readonly SQLInputValue[]): Record<string, unknown> | undefined {
    return this.#database.statement(sql).get(...values)
  }

  all(sql: string, ...values: readonly SQLInputValue[]): Record<string, unknown>[] {
    return this.#database.statement(sql).all(...values)
  }

  /** Runs a statement inside `write`. Returns the number of changed rows. */
  run(sql: string, ...values: readonly SQLInputValue[]): number {
    return this.#database.run(sql, values)
  }

  /** Call this inside `write`. Throws if the serial number exists already; see `isDuplicate`. */
  addCertificate(entry: RegisterEntry): void {
    const { serialNumber, issuer, profile, subject, certificate, issuedMs, notAfterMs } = entry
    this.run(
      'INSERT INTO certificates (serial, issuer, profile, subject, certificate, issued_ms, not_after_ms) VALUES (?, ?, ?, ?, ?, ?, ?)',
      ...[serialNumber, issuer, profile, subject, certificate, Math.floor(issuedMs), notAfterMs],
    )
  }

  certificate(serialNumber: Uint8Array): StoredCertificate | undefined {
    const row = this.get('SELECT * FROM certificates WHERE serial = ?', serialNumber)
    return row && certificateOf(row)
  }

  /** Returns certificates of one issuer or of all, the newest first. */
  certificates(limit: number, issuer?: string): StoredCertificate[] {
    const sql =
      'SELECT * FROM certificates WHERE issuer = ifnull(?, issuer) ORDER BY id DESC LIMIT ?'
    return this.all(sql, issuer ?? null, limit).map(certificateOf)
  }

  /**
   * Returns the valid certificates of one holder, by the name that `myelin ca show` lists, the
   * newest first.
   */
  validCertificatesOf(name: string, nowMs: number): StoredCertificate[] {
    const sql = `SELECT * FROM certificates WHERE not_after_ms > ? AND revoked_ms IS NULL
      AND (subject IN (?, 'CN=' || ?) OR substr(subject, 1, length(?) + 4) = 'CN=' || ? || ',') ORDER BY id DESC`
    return this.all(sql, nowMs, name, name, name, name).map(certificateOf)
  }

  /**
   * Call this inside `write`. Returns false if the certificate was revoked before, which is not
   * changed.
   */
  revoke(serialNumber: Uint8Array, nowMs: number, reason: RevocationReason): boolean {
    const changed = this.run(
      'UPDATE certificates SET revoked_ms = ?, reason = ? WHERE serial = ? AND revoked_ms IS NULL',
      ...[nowMs, reason, serialNumber],
    )
    if (changed === 0) return false
    this.run(
      'UPDATE issuers SET revocations = revocations + 1 WHERE label = (SELECT issuer FROM certificates WHERE serial = ?)',
      serialNumber,
    )
    return true
  }

  setting(name: string): string | undefined {
    const row = this.get('SELECT value FROM settings WHERE name = ?', name)
    return row && String(row.value)
  }

  /** Call this inside `write`. */
  set(name: string, value: string): void {
    this.run('INSERT OR REPLACE INTO settings VALUES (?, ?)', name, value)
  }

  /**
   * Runs the change in a transaction. Resolves with its result when it is on disk. A change that
   * throws is undone alone. Throws `AUTHORITY_STORE` if the disk fails, and `AUTHORITY_BUSY` if too
   * many changes are waiting. In a replica it may run several times, and only the last one counts.
   */
  write<Value>(change: () => Value): Promise<Value> {
    return this.#writes.add(change)
  }

  /** The same for the events, which each replica has to itself. */
  writeEvents<Value>(change: () => Value): Promise<Value> {
    return this.#writes.add(change, { isLocal: true })
  }

  /** Call this inside `write`. The action runs once, if the change is committed. */
  afterCommit(action: () => void): void {
    this.#writes.afterCommit(action)
  }

  /** Waiting changes are written first, unless they need the cluster. */
  [Symbol.dispose](): void {
    this.#writes[Symbol.dispose]()
    this.#database[Symbol.dispose]()
  }
}

function unknownFormat(found: number): Error {
  return new Error(
    `it has format ${found}, but this version of Myelin supports ${formatVersion}; update Myelin`,
  )
}

function certificateOf(row: Readonly<Record<string, unknown>>): StoredCertificate {
  return {
    serialNumber: row.serial as Uint8Array,
    issuer: String(row.issuer),
    profile: row.profile as CertificateProfileName,
    subject: String(row.subject),
    certificate: row.certificate as Uint8Array,
    issuedMs: Number(row.issued_ms),
    notAfterMs: Number(row.not_after_ms),
    revokedMs: row.revoked_ms === null ? undefined : Number(row.revoked_ms),
    reason: row.reason === null ? undefined : (row.reason as RevocationReason),
  }
}

/** Whether a change has failed because there is a row with the same key. */
export function isDuplicate(error: unknown): boolean {
  const code = (error as { errcode?: unknown })?.errcode
  // SQLITE_CONSTRAINT_UNIQUE, SQLITE_CONSTRAINT_PRIMARYKEY
  return code === 2067 || code === 1555
}
