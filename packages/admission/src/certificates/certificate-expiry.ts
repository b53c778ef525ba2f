// Reports how long the agent's own certificates are valid, with a metric and with warnings in the
// log. Agents renew their certificate at half of its validity, so a warning means that the renewal
// has failed.

import type { Clock, Logger, Metrics } from '@myelin/base'
import { type Certificate, decodeCertificate, nameText } from '@myelin/identity/x509'
import type { AgentCertificates } from './agent-certificates.ts'

export interface ExpiryParts {
  readonly certificates: Pick<AgentCertificates, 'credentials'>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** How often the certificates are checked, and therefore how often the log repeats a warning. */
const lookMs = hourMs
/** A certificate of one day causes warnings in its last third, and one of several years in its last month. */
const warningMsMax = 30 * dayMs
const warningPart = 1 / 3
/** Authorities backdate certificates by this much, which does not count for the time of renewal. */
const backdatedMs = 5 * 60_000

/** Runs until disposed. */
export function watchExpiry({ certificates, clock, logger, metrics }: ExpiryParts): Disposable {
  const own = () => ownCertificates(certificates)
  const left = ({ notAfterMs }: Certificate) => notAfterMs - clock.wallMs()
  metrics.read(
    'gauge',
    {
      name: 'myelin_certificate_remaining_seconds',
      help: 'Remaining validity of the certificates of the agent and its authorities.',
      unit: 'seconds',
      labels: ['subject'],
      seriesMax: 16,
    },
    () => own().map((one) => [[nameText(one.subject)], Math.floor(left(one) / 1000)]),
  )
  const look = () => {
    for (const one of own()) {
      const leftMs = left(one)
      if (!isNearItsEnd(one, clock.wallMs())) continue
      const days = Math.round((leftMs / dayMs) * 10) / 10
      const fields = { subject: nameText(one.subject), days }
      if (leftMs > 0) logger.log('warn', 'certificate-expiring', fields)
      else logger.log('error', 'certificate-expired', fields)
    }
    timer = clock.setTimer(lookMs, look)
  }
  // The check waits for the next turn, because a program sets its first certificates in this one.
  let timer = clock.setTimer(0, look)
  return { [Symbol.dispose]: () => timer.cancel() }
}

export function isNearItsEnd(
  { notBeforeMs, notAfterMs }: Pick<Certificate, 'notBeforeMs' | 'notAfterMs'>,
  nowMs: number,
): boolean {
  const validMs = notAfterMs - notBeforeMs
  const lifetimeMs = validMs > backdatedMs ? validMs - backdatedMs : validMs
  return notAfterMs - nowMs <= Math.min(warningMsMax, lifetimeMs * warningPart)
}

/** Read once for each set of certificates. */
export function ownCertificates({
  credentials,
}: ExpiryParts['certificates']): readonly Certificate[] {
  if (credentials === undefined) return []
  const known = decodedChains.get(credentials)
  if (known !== undefined) return known
  const decoded = credentials.chain
    .map(decodeCertificate)
    .flatMap((one) => (one.ok ? [one.value] : []))
  decodedChains.set(credentials, decoded)
  return decoded
}

const decodedChains = new WeakMap<object, readonly Certificate[]>()
