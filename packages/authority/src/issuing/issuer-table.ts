// The issuers of one authority and their keys.

import type { SigningKey } from '@myelin/identity'
import type { Certificate } from '@myelin/identity/x509'
import { encodePem } from '@myelin/identity/x509'
import type { AuthorityParts } from '../authority-parts.ts'
import { AuthorityError } from '../errors.ts'
import { issuersMax, urlBytesMax } from '../limits.ts'
import {
  type FromChain,
  type Issuer,
  type IssuerSettings,
  issuerColumns,
  issuerOf,
  type RequestedIssuer,
  requestedIssuerOf,
} from './issuer.ts'
import { activeTerm, type IssuerTerm, isNextDue } from './issuer-rotation.ts'

const familyForm = /^[a-z][a-z0-9-]{0,39}$/

export class IssuerTable {
  readonly #parts: AuthorityParts
  readonly #keys = new Map<string, SigningKey>()
  readonly #chains = new Map<string, FromChain>()
  /** The labels of all keys in the provider, when they were first requested. */
  #labels: ReadonlySet<string> | undefined

  constructor(parts: AuthorityParts) {
    this.#parts = parts
  }

  /**
   * Returns the issuers in the order of their creation, without those that wait for their
   * certificate.
   */
  all(): Issuer[] {
    const rows = this.#parts.register.all(`SELECT ${issuerColumns} FROM issuers ORDER BY rowid`)
    return rows.flatMap((row) => issuerOf(row, this.#chains) ?? [])
  }

  byLabel(label: string): Issuer | undefined {
    const sql = `SELECT ${issuerColumns} FROM issuers WHERE label = ?`
    const row = this.#parts.register.get(sql, label)
    return row && issuerOf(row, this.#chains)
  }

  /** Returns the issuers that wait for a certificate from another authority. */
  requested(): RequestedIssuer[] {
    const sql = `SELECT ${issuerColumns} FROM issuers WHERE chain = ''`
    return this.#parts.register.all(sql).map(requestedIssuerOf)
  }

  /** Returns the generation of a family that signs now. */
  active(family: string): Issuer | undefined {
    return activeTerm(this.#terms(family), this.#parts.clock.wallMs())?.issuer
  }

  newest(family: string): Issuer | undefined {
    return this.#terms(family).at(-1)?.issuer
  }

  /** Whether the next generation of a family has to be created. */
  isNextDue(family: string): boolean {
    return isNextDue(this.#terms(family), this.#parts.clock.wallMs())
  }

  /**
   * Returns the number of the next generation. Throws `AUTHORITY_ISSUER` if the name is not valid.
   */
  nextGeneration(family: string): number {
    if (!familyForm.test(family)) {
      const rule = 'use up to 40 of a-z, 0-9 and "-", beginning with a letter'
      throw issuerError(
        `${JSON.stringify(family.slice(0, 60))} is not a valid name for an issuer; ${rule}`,
      )
    }
    const count = this.#parts.register.get('SELECT count(*) AS count FROM issuers')
    if (Number(count?.count) >= issuersMax)
      throw issuerError(
        `there are ${issuersMax} issuers, which is the maximum; create another authority`,
      )
    const sql = 'SELECT max(generation) AS newest FROM issuers WHERE family = ?'
    return Number(this.#parts.register.get(sql, family)?.newest ?? 0) + 1
  }

  /** Does not open the key, which may need a passphrase and time. */
  async hasKey(label: string): Promise<boolean> {
    if (this.#keys.has(label)) return true
    this.#labels ??= new Set((await this.#parts.keys.list()).map((entry) => entry.label))
    return this.#labels.has(label)
  }

  /** Returns undefined if the key is not available, like that of an offline root. */
  async keyOf(label: string): Promise<SigningKey | undefined> {
    const known = this.#keys.get(label)
    if (known !== undefined) return known
    const key = await this.#parts.keys.open(label)
    if (key !== undefined) this.#keys.set(label, key)
    return key
  }

  /**
   * Returns the key for a new issuer. If a crash has left one without an issuer, that one is used.
   */
  async newKey(label: string, { algorithm }: IssuerSettings): Promise<SigningKey> {
    const left = await this.keyOf(label)
    // Members certify a key only once, and some may have agreed to that already.
    if (left?.algorithm === algorithm && this.#parts.keys.name !== 'members') return left
    const key = await this.#parts.keys.generate(label, algorithm)
    this.#keys.set(label, key)
    return key
  }

  /** Call this inside `register.write`. An empty chain means that the certificate will follow. */
  insert({ label, family, generation, settings }: RequestedIssuer, chain: readonly Uint8Array[]) {
    this.#parts.register.run(
      'INSERT INTO issuers (label, family, generation, created_ms, chain, settings) VALUES (?, ?, ?, ?, ?, ?)',
      ...[label, family, generation, Math.floor(this.#parts.clock.wallMs())],
      ...[pemOf(chain), JSON.stringify(settings)],
    )
  }

  #terms(family: string): (IssuerTerm & { readonly issuer: Issuer })[] {
    const sql = `SELECT ${issuerColumns} FROM issuers WHERE family = ? ORDER BY generation`
    const rows = this.#parts.register.all(sql, family)
    return rows
      .flatMap((row) => issuerOf(row, this.#chains) ?? [])
      .map((issuer) => ({ issuer, ...termOf(issuer) }))
  }
}

export function termOf(issuer: {
  readonly generation: number
  readonly certificate: Certificate
  readonly distrustedMs: number | undefined
}): IssuerTerm {
  const { notBeforeMs, notAfterMs } = issuer.certificate
  const isDistrusted = issuer.distrustedMs !== undefined
  return { generation: issuer.generation, notBeforeMs, notAfterMs, isDistrusted }
}

export function pemOf(chain: readonly Uint8Array[]): string {
  return chain.map((certificate) => encodePem('CERTIFICATE', certificate)).join('')
}

export function issuerError(message: string): AuthorityError {
  return new AuthorityError('AUTHORITY_ISSUER', message, { kind: 'usage' })
}

/** Throws `AUTHORITY_ISSUER` unless the address can be that of an authority. */
export function checkUrl(url: string): void {
  const isRight =
    /^http:\/\/[^\s/?#@]+$/.test(url) && url.length <= urlBytesMax && URL.canParse(url)
  if (isRight) return
  const shown = JSON.stringify(url.slice(0, 80))
  throw issuerError(
    `${shown} is not a valid address for an authority; write http://HOST:PORT, no path`,
  )
}
