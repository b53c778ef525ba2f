// Retires measurements, and finds the certificates that were issued for them.

import { hexDecode } from '@myelin/base'
import { decodeCertificate } from '@myelin/identity/x509'
import type { AuthorityParts } from '../authority-parts.ts'
import { AuthorityError } from '../errors.ts'
import type { StoredCertificate } from '../register/certificate-register.ts'
import {
  acceptedMeasurements,
  loadRetirements,
  saveRetirements,
} from '../register/retired-measurements.ts'
import { attestationOf, type CertifiedAttestation } from './attestation-extension.ts'
import { isMeasurement, namedMeasurements } from './attestation-policy.ts'

/** Its methods take measurements in hexadecimal, and throw `AUTHORITY_ISSUER`. */
export class Measurements {
  readonly #parts: AuthorityParts

  constructor(parts: AuthorityParts) {
    this.#parts = parts
  }

  /** The retired ones, each with those that are accepted in its place today. */
  get retired(): { readonly measurement: string; readonly successors: readonly string[] }[] {
    const { register } = this.#parts
    return [...loadRetirements(register).keys()].map((measurement) => ({
      measurement,
      successors: acceptedMeasurements(register, [measurement]),
    }))
  }

  /** Resolves when that is durable. A repeated call adds successors. */
  async retire(written: string, successors: readonly string[] = []): Promise<void> {
    const { register, outbox } = this.#parts
    const [measurement, added] = [checked(written), successors.map(checked)]
    if (added.some((one) => one.length !== measurement.length || one === measurement))
      throw refusal('a successor must be another measurement of the same length')
    await register.write(() => {
      const retired = loadRetirements(register)
      const known = [...namedMeasurements(register), ...[...retired].flat(2)]
      // A mistyped one would leave the real one in force.
      if (!known.includes(measurement) && this.certificatesOf(measurement).length === 0)
        throw refusal('no token or certificate has this measurement; see "myelin ca show --json"')
      const before = retired.get(measurement)
      const all = [...new Set([...(before ?? []), ...added])]
      if (all.length === before?.length) return
      const dead = added.find((one) =>
        acceptedMeasurements(register, [one]).every((next) => next === measurement),
      )
      if (dead !== undefined) throw refusal(`the successor ${dead} is retired; name another`)
      saveRetirements(register, retired.set(measurement, all))
      outbox.put({ kind: 'measurement-retired', measurement, successors: all })
    })
    await outbox.deliver()
  }

  /** Accepts a retired measurement again, instead of its successors. */
  async reinstate(written: string): Promise<void> {
    const { register, outbox } = this.#parts
    const measurement = checked(written)
    await register.write(() => {
      const retired = loadRetirements(register)
      if (!retired.delete(measurement))
        throw refusal('this measurement is not retired; see "myelin ca show"')
      saveRetirements(register, retired)
      outbox.put({ kind: 'measurement-reinstated', measurement })
    })
    await outbox.deliver()
  }

  /** The certificates with a measurement that have not expired, revoked ones included. */
  certificatesOf(written: string): StoredCertificate[] {
    const { register, clock } = this.#parts
    const measurement = checked(written)
    const sql =
      'SELECT serial FROM certificates WHERE not_after_ms > ? AND instr(certificate, ?) ORDER BY id'
    return register
      .all(sql, clock.wallMs(), hexDecode(measurement) as Uint8Array)
      .flatMap(({ serial }) => register.certificate(serial as Uint8Array) ?? [])
      .filter((entry) => this.attestationOf(entry)?.measurement === measurement)
  }

  /** Undefined for a certificate that is not attested. */
  attestationOf({ certificate }: StoredCertificate): CertifiedAttestation | undefined {
    const decoded = decodeCertificate(certificate)
    return decoded.ok ? attestationOf(decoded.value) : undefined
  }
}

function checked(text: string): string {
  if (isMeasurement(text)) return text.toLowerCase()
  throw refusal('a measurement has 64 to 128 hexadecimal digits; see "myelin ca show --json"')
}

function refusal(message: string): AuthorityError {
  return new AuthorityError('AUTHORITY_ISSUER', message, { kind: 'usage' })
}
