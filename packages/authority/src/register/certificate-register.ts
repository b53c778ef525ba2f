// The database of the authority, in SQLite: issuers, certificates, revocation lists, tokens and
// trust bundles. Several processes may have it open. A change that has resolved survives a crash,
// because the write-ahead log is synced at each commit.
//
// Changes within one turn of the event loop share a commit, and so one sync of the disk.

import type { SQLInputValue } from 'node:sqlite'
import { isError } from '@myelin/base'
import type { CertificateProfileName, RevocationReason } from '@myelin/identity/x509'
import { Database } from '@myelin/storage'
import { AuthorityError } from '../errors.ts'
import { storeBusyMs, writesPendingMax } from '../limits.ts'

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

interface Change {
  run(): unknown
  resolve(value: unknown): void
  reject(error: unknown): void
}

export class CertificateRegister implements Disposable {
  readonly #database: Database
  #pending: Change[] = []
  #commits = 0

  private constructor(database: Database) {
    this.#database = database
  }

  /**
   * Opens a register. `:memory:` keeps it in memory until the process ends. Throws
   * `AUTHORITY_STORE`.
   */
  static open(path: string): CertificateRegister {
    try {
      const database = Database.open(path, {
        access: 'shared',
        format: { version: formatVersion, schema, unknown: unknownFormat },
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
    return `${this.get('PRAGMA data_version')?.data_version}.${this.#commits}`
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
   * many changes are waiting.
   */
  write<Value>(change: () => Value): Promise<Value> {
    const { promise, resolve, reject } = Promise.withResolvers<Value>()
    if (this.#pending.length >= writesPendingMax) {
      const message = `${writesPendingMax} changes are waiting for the disk; try again later`
      reject(new AuthorityError('AUTHORITY_BUSY', message, { kind: 'recoverable' }))
      return promise
    }
    if (this.#pending.length === 0) setImmediate(() => this.#commit())
    this.#pending.push({ run: change, resolve: resolve as (value: unknown) => void, reject })
    return promise
  }

  /** Waiting changes are written first. */
  [Symbol.dispose](): void {
    this.#commit()
    this.#database[Symbol.dispose]()
  }

  #commit(): void {
    const batch = this.#pending
    this.#pending = []
    if (batch.length === 0) return
    let settle: (() => void)[]
    try {
      settle = this.#database.transaction(() => batch.map((change) => this.#attempt(change)))
      this.#commits += 1
    } catch (cause) {
      const error = storeError('cannot write the register', cause)
      for (const { reject } of batch) reject(error)
      return
    }
    for (const tell of settle) tell()
  }

  #attempt({ run, resolve, reject }: Change): () => void {
    this.#database.sqlite.exec('SAVEPOINT change')
    try {
      const value = run()
      this.#database.sqlite.exec('RELEASE change')
      return () => resolve(value)
    } catch (error) {
      this.#database.sqlite.exec('ROLLBACK TO change; RELEASE change')
      return () => reject(error)
    }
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

function storeError(what: string, cause: unknown): AuthorityError {
  const reason = isError(cause) ? ` (${cause.message})` : ''
  const message = `${what}${reason}; check the disk and the permissions`
  return new AuthorityError('AUTHORITY_STORE', message, { kind: 'recoverable', cause })
}
