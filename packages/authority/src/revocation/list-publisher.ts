// Publishes revocation lists: a new one at each revocation, and long before the last one expires.
// Numbers only rise. A list with a higher number contains everything that one with a lower number
// does, even if several processes revoke at the same time, because number and content are taken in
// one transaction.

import type { SigningKey } from '@myelin/identity'
import {
  checkSignature,
  decodeRevocationList,
  encodeRevocationList,
  modernAlgorithms,
  type RevocationReason,
} from '@myelin/identity/x509'
import type { AuthorityParts } from '../authority-parts.ts'
import { AuthorityError } from '../errors.ts'
import type { Issuer } from '../issuing/issuer.ts'
import { issuerError } from '../issuing/issuer-table.ts'
import type { IssuingParts } from '../issuing/issuing-parts.ts'
import { clockSkewMs, listEntriesMax, listLifetimeMs, rootListLifetimeMs } from '../limits.ts'
import { expiredEntries } from './expired-entries.ts'

/** A signed revocation list. */
export interface PublishedList {
  readonly issuer: string
  readonly number: number
  /** When the list was issued, as Unix time in ms. */
  readonly thisUpdateMs: number
  /** When the next list is due at the latest, as Unix time in ms. */
  readonly nextUpdateMs: number
  /** In DER. */
  readonly encoded: Uint8Array
}

type ListParts = AuthorityParts & Pick<IssuingParts, 'members'>

interface Making {
  readonly promise: Promise<PublishedList>
  hasBegun: boolean
}

export class ListPublisher {
  readonly #parts: ListParts
  readonly #making = new Map<string, Making>()

  constructor(parts: ListParts) {
    this.#parts = parts
  }

  /** Returns the newest list of an issuer. */
  newest(label: string): PublishedList | undefined {
    const row = this.#parts.register.get(
      'SELECT * FROM lists WHERE issuer = ? ORDER BY number DESC LIMIT 1',
      label,
    )
    return row === undefined ? undefined : listOf(row)
  }

  /**
   * Whether the list lacks a revocation, for example after a crash, or half of its lifetime is
   * over.
   */
  isDue({ label, revocations }: Issuer, nowMs: number): boolean {
    const row = this.#parts.register.get(
      'SELECT this_update_ms, next_update_ms, revocations FROM lists WHERE issuer = ? ORDER BY number DESC LIMIT 1',
      label,
    )
    if (row === undefined || Number(row.revocations) < revocations) return true
    return nowMs >= (Number(row.this_update_ms) + Number(row.next_update_ms)) / 2
  }

  /**
   * Publishes a list of everything that is revoked at the time of the call. Resolves when it is
   * durable. Calls that wait share one list, so thousands of revocations at once need only two.
   */
  publish(issuer: Issuer, key: SigningKey): Promise<PublishedList> {
    const before = this.#making.get(issuer.label)
    if (before !== undefined && !before.hasBegun) return before.promise
    const making: Making = { hasBegun: false, promise: this.#after(before, issuer, key) }
    this.#making.set(issuer.label, making)
    return making.promise
  }

  /**
   * Accepts a list that was signed where the key is, such as that of an offline root, so that it is
   * available here. Throws `AUTHORITY_ISSUER` if the issuer is unknown, the signature is wrong, or
   * the list is not newer.
   */
  async adopt(encoded: Uint8Array, issuers: readonly Issuer[]): Promise<PublishedList> {
    const decoded = decodeRevocationList(encoded)
    if (!decoded.ok) throw issuerError(`the file is not a revocation list (${decoded.fault})`)
    const { thisUpdateMs, nextUpdateMs, entries } = decoded.value
    const issuer = issuers.find(
      ({ certificate }) =>
        certificate.subject.key === decoded.value.issuer.key &&
        checkSignature(decoded.value, certificate, modernAlgorithms) === undefined,
    )
    if (issuer === undefined)
      throw issuerError('no issuer of this authority has signed this revocation list')
    const { label } = issuer
    const number = Number(decoded.value.number ?? 0)
    if (!Number.isSafeInteger(number) || number <= (this.newest(label)?.number ?? 0))
      throw issuerError(`list ${number} of ${label} is not newer than the present one`)
    const { register } = this.#parts
    const values = [label, number, thisUpdateMs, nextUpdateMs, entries.size, encoded] as const
    await register.write(() =>
      register.run('INSERT INTO lists VALUES (?, ?, ?, ?, ?, ?)', ...values),
    )
    return { issuer: label, number, thisUpdateMs, nextUpdateMs, encoded }
  }

  async #after(
    before: Making | undefined,
    issuer: Issuer,
    key: SigningKey,
  ): Promise<PublishedList> {
    // The callers of the previous one learn whether it has failed.
    await before?.promise.catch(() => {})
    await Promise.resolve()
    const own = this.#making.get(issuer.label)
    if (own !== undefined) own.hasBegun = true
    try {
      const make = () => this.#make(issuer, key)
      return await (this.#parts.members?.inStep(make) ?? make())
    } finally {
      if (this.#making.get(issuer.label) === own) this.#making.delete(issuer.label)
    }
  }

  async #make(issuer: Issuer, key: SigningKey): Promise<PublishedList> {
    const { register, clock } = this.#parts
    const { label, isRoot, certificate } = issuer
    const nowMs = Math.floor(clock.wallMs() / 1000) * 1000
    // For verifiers with slow clocks, because a list from the future has no effect (RFC 5280
    // §5.1.2.4).
    const thisUpdateMs = nowMs - clockSkewMs
    const nextUpdateMs = nowMs + (isRoot ? rootListLifetimeMs : listLifetimeMs)
    const { number, revocations, rows, expired } = await register.write(() =>
      this.#take(label, nowMs),
    )
    const unexpired = rows.map(({ serial, revoked_ms, reason }) => ({
      serialNumber: serial as Uint8Array,
      revokedMs: Number(revoked_ms),
      reason: reason as RevocationReason,
    }))
    const revoked = [...unexpired, ...(expired?.entries ?? [])]
    const encoded = await encodeRevocationList(
      {
        issuer: certificate.subject.encoded,
        issuerKeyId: certificate.subjectKeyId,
        number,
        thisUpdateMs,
        nextUpdateMs,
        expiredSinceMs: expired?.sinceMs,
        revoked: [...revoked, ...(this.#parts.members?.unregistered(issuer, revoked) ?? [])],
      },
      key,
    )
    await register.write(() => {
      register.run(
        'INSERT INTO lists VALUES (?, ?, ?, ?, ?, ?)',
        ...[label, number, thisUpdateMs, nextUpdateMs, revocations, encoded],
      )
      // The previous list is kept, because the next one needs its time.
      register.run('DELETE FROM lists WHERE issuer = ? AND number < ?', label, number - 1)
    })
    return { issuer: label, number, thisUpdateMs, nextUpdateMs, encoded }
  }

  /** Returns the next number and the content of the list. */
  #take(label: string, nowMs: number) {
    const { register, members } = this.#parts
    register.run('UPDATE issuers SET list_number = list_number + 1 WHERE label = ?', label)
    const issuer = register.get(
      'SELECT list_number, revocations FROM issuers WHERE label = ?',
      label,
    )
    // RFC 5280 §3.3: an entry stays until it was in a list that was created after its certificate
    // had expired.
    const last = register.get(
      'SELECT this_update_ms FROM lists WHERE issuer = ? ORDER BY number DESC LIMIT 1',
      label,
    )
    const listedFromMs = Number(last?.this_update_ms ?? 0)
    const rows = register.all(
      'SELECT serial, revoked_ms, reason FROM certificates WHERE issuer = ? AND revoked_ms IS NOT NULL AND not_after_ms >= ? LIMIT ?',
      ...[label, listedFromMs, listEntriesMax + 1],
    )
    if (rows.length > listEntriesMax) {
      const message = `${label} has revoked more than ${listEntriesMax} certificates; distrust it and create another issuer`
      throw new AuthorityError('AUTHORITY_ISSUER', message, { kind: 'usage' })
    }
    // Members forget a revocation after its certificate has ended, so they cannot vouch for such a list.
    const expired = members ? undefined : expiredEntries(register, label, { listedFromMs, nowMs })
    return {
      number: Number(issuer?.list_number),
      revocations: Number(issuer?.revocations),
      rows,
      expired,
    }
  }
}

function listOf(row: Readonly<Record<string, unknown>>): PublishedList {
  return {
    issuer: String(row.issuer),
    number: Number(row.number),
    thisUpdateMs: Number(row.this_update_ms),
    nextUpdateMs: Number(row.next_update_ms),
    encoded: row.list as Uint8Array,
  }
}
