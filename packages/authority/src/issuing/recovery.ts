// Recovery: for a time that an operator sets, holders renew certificates that have expired, or whose
// issuer is distrusted. It is for all holders or for named ones, and a grace period is one that moves with
// the time. None brings back a holder that was revoked, nor a replaced certificate.

import {
  agentOf,
  type Certificate,
  checkSignature,
  modernAlgorithms,
  myelinOids,
  nameText,
  type RevocationReason,
} from '@myelin/identity/x509'
import { serialText } from '../authority-parts.ts'
import { recoverySettings, type StoredCertificate } from '../register/certificate-register.ts'
import { storedCertificate } from './issuer.ts'
import type { IssuingParts } from './issuing-parts.ts'

/** The times are Unix times in ms. */
export interface RecoveryWindow {
  /** Certificates that have expired before this are not renewed. */
  readonly sinceMs: number
  readonly beganMs: number
  readonly expiresMs: number
  /** The holders that may renew. Undefined for all. */
  readonly subjects?: readonly string[] | undefined
}

interface RecoveryTerms extends Pick<RecoveryWindow, 'subjects'> {
  readonly backMs: number
  readonly forMs: number
}

/** The profiles whose holders renew by themselves. */
const holderProfiles: readonly string[] = ['agent', 'spiffe', 'client']

/** In a grace period, a holder whose renewal got no answer can repeat it for this long. */
const repeatMs = 3_600_000

export class Recovery {
  readonly #parts: IssuingParts

  constructor(parts: IssuingParts) {
    this.#parts = parts
  }

  /** Undefined unless a recovery for all holders is open. */
  get window(): RecoveryWindow | undefined {
    return this.#read('recovery')
  }

  /** The open recoveries for single holders. They have a setting of their own, which earlier versions do not take for one of all. */
  get named(): RecoveryWindow[] {
    const { register, clock } = this.#parts
    const all = JSON.parse(register.setting('named recoveries') || '[]') as RecoveryWindow[]
    return all.filter(({ expiresMs }) => clock.wallMs() < expiresMs)
  }

  /** How long after its end a certificate is renewed without a recovery, in ms. */
  get graceMs(): number {
    return Number(this.#parts.register.setting('grace') || 0)
  }

  /** The open recoveries that are for this subject. */
  windowsOf(subject: string): RecoveryWindow[] {
    const { window, named } = this
    return [...(window ? [window] : []), ...named.filter((one) => one.subjects?.includes(subject))]
  }

  /** The subjects of the holders with this name that were not revoked. */
  subjectsOf(name: string): string[] {
    const entries = this.#parts.register.validCertificatesOf(name, 0)
    const own = entries.filter(({ profile }) => holderProfiles.includes(profile))
    return [...new Set(own.map(({ subject }) => subject))].sort()
  }

  /** Lasts until `end`. Waits for the members, if there are any. */
  async allowGrace(graceMs: number): Promise<void> {
    const { register, members } = this.#parts
    await members?.approveGrace(graceMs)
    await register.write(() => register.set('grace', String(graceMs)))
  }

  /** Waits for the members, if there are any. A repeated call keeps the approvals of an interrupted one. */
  async open({ backMs, forMs, subjects }: RecoveryTerms): Promise<RecoveryWindow> {
    const { register, clock, members } = this.#parts
    const at = (beganMs: number) => ({
      sinceMs: beganMs - backMs,
      beganMs,
      expiresMs: beganMs + forMs,
      ...(subjects && { subjects }),
    })
    const asked = this.#read('recovery asked')
    const isSame = asked && JSON.stringify(asked) === JSON.stringify(at(asked.beganMs))
    const window = isSame ? asked : at(Math.floor(clock.wallMs()))
    await register.write(() => register.set('recovery asked', JSON.stringify(window)))
    await members?.approveRecovery(window)
    await register.write(() => {
      if (subjects === undefined) register.set('recovery', JSON.stringify(window))
      else register.set('named recoveries', JSON.stringify([...this.named, window]))
      register.set('recovery asked', '')
    })
    return window
  }

  /** Closes all recoveries and the grace period here in any case. Resolves with the reason if members may still approve it. */
  async end(): Promise<string | undefined> {
    const { register, members } = this.#parts
    await register.write(() => {
      for (const name of recoverySettings) register.set(name, '')
    })
    return await members?.endRecovery()
  }

  /** Whether a certificate may be renewed although it has lapsed. */
  covers(entry: StoredCertificate): boolean {
    const { graceMs } = this
    const nowMs = Math.floor(this.#parts.clock.wallMs())
    const grace = { sinceMs: nowMs - graceMs, beganMs: nowMs - repeatMs, expiresMs: Infinity }
    const windows = [...this.windowsOf(entry.subject), ...(graceMs > 0 ? [grace] : [])]
    return windows.some((window) => this.#isWithin(entry, window))
  }

  #isWithin(entry: StoredCertificate, window: RecoveryWindow): boolean {
    if (entry.notAfterMs <= window.sinceMs) return false
    if (!holderProfiles.includes(entry.profile) || entry.revokedMs !== undefined) return false
    const { register } = this.#parts
    // Revoking a name leaves out the certificates that had expired by then.
    const revoked = `SELECT 1 FROM certificates WHERE revoked_ms IS NOT NULL
      AND subject = ? AND revoked_ms >= ? AND reason != 'superseded'`
    if (register.get(revoked, entry.subject, Math.floor(entry.issuedMs))) return false
    // The answer to a renewal may have been lost, so only a certificate from after its end replaces it.
    const later =
      'SELECT certificate FROM certificates WHERE subject = ? AND issued_ms > ? AND issued_ms < ?'
    const holder = holderOf(entry.certificate)
    return !register
      .all(later, entry.subject, entry.notAfterMs, window.beganMs)
      .some(({ certificate }) => holderOf(certificate as Uint8Array) === holder)
  }

  /** Returns the subjects whose newest certificate has lapsed after `sinceMs`, and was not revoked. */
  lapsed(sinceMs: number): string[] {
    const { register, clock, members } = this.#parts
    // Without members, the holders of a distrusted issuer renew anyway.
    const sql = `SELECT subject, profile FROM certificates JOIN issuers ON label = issuer
      WHERE id IN (SELECT max(id) FROM certificates GROUP BY subject) AND revoked_ms IS NULL
      AND not_after_ms > ? AND (not_after_ms <= ? OR (distrusted_ms IS NOT NULL AND ?)) ORDER BY subject`
    return register
      .all(sql, sinceMs, clock.wallMs(), Number(members !== undefined))
      .flatMap(({ subject, profile }) =>
        holderProfiles.includes(`${profile}`) ? `${subject}` : [],
      )
  }

  /** Keeps a holder whose certificates have all expired out of any recovery. False if there is none. */
  async exclude(name: string, reason: RevocationReason): Promise<boolean> {
    const { register, clock, outbox } = this.#parts
    const nowMs = Math.floor(clock.wallMs())
    const window = { sinceMs: 0, beganMs: 0, expiresMs: nowMs }
    const newest = Map.groupBy(register.validCertificatesOf(name, 0), ({ subject }) => subject)
    const entries = [...newest.values()]
      .flatMap((same) => same.slice(0, 1))
      .filter((entry) => entry.notAfterMs <= nowMs && this.#isWithin(entry, window))
    // That reason would leave the holder's other certificates in.
    const why = reason === 'superseded' ? 'unspecified' : reason
    await register.write(() => {
      for (const { serialNumber, issuer } of entries) {
        register.revoke(serialNumber, nowMs, why)
        outbox.put({
          kind: 'certificate-revoked',
          issuer,
          serialNumber: serialText(serialNumber),
          reason: why,
        })
      }
    })
    await outbox.deliver()
    return entries.length > 0
  }

  /**
   * Enters the certificate of an agent that a restored register lacks. That takes members, because
   * they know the revocations since the backup.
   */
  async adopt(shown: Certificate): Promise<void> {
    const { register, issuers, members } = this.#parts
    const { serialNumber, notAfterMs, notBeforeMs: issuedMs, encoded: certificate } = shown
    if (members === undefined || register.certificate(serialNumber) !== undefined) return
    const isAgent = shown.extendedKeyUsage?.includes(myelinOids().networkAuth)
    const { sinceMs = notAfterMs } = this.window ?? {}
    if (!isAgent || shown.basicConstraints?.isAuthority || notAfterMs <= sinceMs) return
    const signer = issuers
      .all()
      .find((one) => !one.distrustedMs && !checkSignature(shown, one.certificate, modernAlgorithms))
    // The thief of an issuer's key can sign any certificate, and the backup may not know of the theft.
    if (signer === undefined || (await members.isDistrusted(signer))) return
    const subject = nameText(shown.subject) || String(shown.subjectAltNames?.[0]?.value ?? '')
    const entry = { serialNumber, certificate, subject, issuedMs, notAfterMs, issuer: signer.label }
    await register.write(() => {
      if (register.certificate(serialNumber) === undefined)
        register.addCertificate({ ...entry, profile: 'agent' })
    })
  }

  #read(name: string): RecoveryWindow | undefined {
    const { register, clock } = this.#parts
    const window = JSON.parse(register.setting(name) || 'null') as RecoveryWindow | null
    return window !== null && clock.wallMs() < window.expiresMs ? window : undefined
  }
}

function holderOf(certificate: Uint8Array): string | undefined {
  const agent = agentOf(storedCertificate(certificate))
  return agent.ok ? agent.value : undefined
}
