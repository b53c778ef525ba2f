// The trust bundles of an authority. There is a new generation whenever roots change or an issuer
// is distrusted.

import type { SigningKey } from '@myelin/identity'
import { issuerError } from '../issuing/issuer-table.ts'
import type { IssuingParts } from '../issuing/issuing-parts.ts'
import { isDuplicate } from '../register/certificate-register.ts'
import {
  decodeTrustBundle,
  encodeTrustBundle,
  keyFingerprint,
  type TrustBundle,
  withHandovers,
} from './trust-bundle.ts'

export interface StoredBundle {
  readonly generation: number
  readonly text: string
}

export class TrustBundles {
  readonly #parts: IssuingParts

  constructor(parts: IssuingParts) {
    this.#parts = parts
  }

  newest(): StoredBundle | undefined {
    const sql = 'SELECT generation, text FROM bundles ORDER BY generation DESC LIMIT 1'
    const row = this.#parts.register.get(sql)
    return row && { generation: Number(row.generation), text: String(row.text) }
  }

  /**
   * Creates the next generation if anything has changed. Every root whose key is available signs
   * it. If there is none, as with an offline root, the bundle has to be signed there and passed to
   * `adopt`.
   */
  refresh(): Promise<StoredBundle | undefined> {
    return this.#parts.members?.inStep(() => this.#refresh()) ?? this.#refresh()
  }

  async #refresh(): Promise<StoredBundle | undefined> {
    const { register, clock } = this.#parts
    const newest = this.newest()
    const { roots, distrusted, digest, signers } = await this.#wanted()
    if (signers.length === 0 || register.setting('bundle') === digest) return newest
    // After restoring a backup, generations that may have been used are skipped.
    const floor = Number(register.setting('bundle floor') ?? 0)
    const generation = Math.max(newest?.generation ?? 0, floor) + 1
    const issuedMs = Math.floor(clock.wallMs())
    const signed = await encodeTrustBundle({ generation, issuedMs, roots, distrusted }, signers)
    const history = register
      .all('SELECT text FROM bundles ORDER BY generation')
      .map((row) => String(row.text))
    const text = withHandovers(signed, history, distrusted)
    try {
      await register.write(() => {
        register.run('INSERT INTO bundles VALUES (?, ?)', generation, text)
        register.set('bundle', digest)
      })
    } catch (error) {
      // Another process was faster. Its bundle may be based on an older state than this one.
      if (isDuplicate(error)) return this.refresh()
      throw error
    }
    return { generation, text }
  }

  /**
   * Accepts a bundle that was signed where the root's key is. Throws `AUTHORITY_ISSUER` if it is
   * not valid.
   */
  async adopt(text: string): Promise<TrustBundle> {
    const { register, issuers } = this.#parts
    const roots = issuers.all().flatMap((issuer) => (issuer.isRoot ? issuer.certificate : []))
    const generation = this.newest()?.generation ?? 0
    const bundle = decodeTrustBundle(text, { roots, generation })
    if (!bundle.ok) throw issuerError(`the trust bundle was refused (${bundle.fault})`)
    await register.write(() =>
      register.run('INSERT INTO bundles VALUES (?, ?)', bundle.value.generation, text),
    )
    return bundle.value
  }

  async #wanted() {
    const { issuers, clock } = this.#parts
    const nowMs = clock.wallMs()
    const living = issuers.all().filter(({ certificate }) => nowMs < certificate.notAfterMs)
    const trusted = living.filter(
      ({ isRoot, distrustedMs }) => isRoot && distrustedMs === undefined,
    )
    const own = living
      .filter(({ distrustedMs }) => distrustedMs !== undefined)
      .map(({ certificate }) => keyFingerprint(certificate))
    const distrusted = [...new Set([...own, ...(this.#parts.members?.distrusted ?? [])])]
    const roots = trusted.map(({ certificate }) => certificate)
    const signers: SigningKey[] = []
    for (const { label } of trusted) {
      const key = await issuers.keyOf(label)
      if (key !== undefined) signers.push(key)
    }
    const digest = [...roots.map(keyFingerprint), '-', ...distrusted].join(' ')
    return { roots, distrusted, signers, digest }
  }
}
