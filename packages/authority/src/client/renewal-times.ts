// When a certificate is renewed, and how long its holder waits between attempts. Pure.

import { backoffMs, type Random } from '@myelin/base'
import type { Certificate } from '@myelin/identity/x509'
import {
  clockLookMsMax,
  clockLookPart,
  clockSkewMs,
  lapsedRetryMsMax,
  renewalJitter,
  retryMsMax,
  retryMsMin,
} from '../limits.ts'

const lapsedBackoff = { firstMs: retryMsMin, maxMs: lapsedRetryMsMax, jitter: 0.5 }

/**
 * Returns the time of renewal: half of the lifetime, up to a tenth of it earlier or later. `part`
 * is from 0 to 1.
 */
export function renewalMs(certificate: Certificate, part: number): number {
  const issuedMs = issuedMsOf(certificate)
  return issuedMs + (certificate.notAfterMs - issuedMs) * (0.5 + (2 * part - 1) * renewalJitter)
}

/** The longest wait before the clock is read again, since it may be set in the meantime. */
export function clockLookMs(certificate: Certificate | undefined): number {
  const { notBeforeMs = 0, notAfterMs = 0 } = certificate ?? {}
  const partMs = (notAfterMs - notBeforeMs) * clockLookPart
  return Math.min(Math.max(partMs, retryMsMin), clockLookMsMax)
}

/**
 * The pause after a renewal, if one is needed. By a clock that is far ahead, each new certificate
 * is due at once, and renewals would never stop.
 */
export function renewalPauseMs(certificate: Certificate, nowMs: number): number | undefined {
  const dueMs = renewalMs(certificate, 0)
  const pauseMs = Math.min((dueMs - issuedMsOf(certificate)) / 2, retryMsMax)
  return dueMs - nowMs < pauseMs ? pauseMs : undefined
}

/** The wait after a failed renewal of a certificate that is valid for `leftMs` more. */
export function retryMs(leftMs: number): number {
  return Math.min(Math.max(leftMs / 10, retryMsMin), retryMsMax)
}

/** The same for a certificate that has lapsed. */
export function lapsedRetryMs(failures: number, random: Random): number {
  return backoffMs(failures, random, lapsedBackoff)
}

/** A certificate is backdated, and a short one would be due at once if that counted. */
function issuedMsOf({ notBeforeMs, notAfterMs }: Certificate): number {
  return notAfterMs - notBeforeMs > clockSkewMs ? notBeforeMs + clockSkewMs : notBeforeMs
}
