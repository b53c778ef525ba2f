// When a site may order a certificate, and when it should. Pure. The schedule is stored, so a restart changes no
// wait. It follows RFC 8555 §6.6, RFC 9773 §4.2 and §4.3, and the integration guide of Let's Encrypt.

import { backoffMs, parseBoundedJson, type Random } from '@myelin/base'
import { refusalMsMax } from '../limits.ts'
import type { RenewalAdvice } from './acme-client.ts'
import { lineOf, type RenewalWindow } from './acme-resource.ts'
import type { HeldCertificate } from './held-certificate.ts'
import type { FailedOrder } from './site-authority.ts'

/** All times are Unix time in ms. */
export interface Schedule {
  /** When it was written. */
  readonly atMs: number
  /** No order is sent before this time. */
  readonly orderMs: number
  /** Attempts in a row at which the authority was away, or has named a time. */
  readonly outages: number
  /** Attempts in a row that count against the limits of the authority. */
  readonly refusals: number
  /** Certificates in a row that each came within a day of the one before. */
  readonly hasty: number
  readonly issuedMs: number
  readonly failure?: Failure | undefined
  readonly advice?: Advice | undefined
}

export interface Failure {
  readonly reason: string
  /** `wait` means that the authority has named the time. */
  readonly kind: FailedOrder['kind'] | 'wait'
}

interface Advice extends Partial<RenewalWindow> {
  /** The certificate that it is about. */
  readonly id: string
  /** Drawn from the window. */
  readonly renewMs?: number | undefined
  readonly askMs: number
}

export interface Moment {
  readonly nowMs: number
  readonly random: Random
}

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
const outagePauses = { firstMs: 5000, maxMs: hourMs, jitter: 0.2 } as const
/** Every second step is used, so at most four orders fail in an hour. Let's Encrypt allows five. */
const refusalPauses = { firstMs: 1.25 * minuteMs, maxMs: dayMs, jitter: 0.2 } as const
const advicePauses = { minMs: minuteMs, usualMs: 6 * hourMs, maxMs: dayMs } as const
/** After so many hasty certificates, orders are a minute apart, however soon the certificates expire. */
const hastyMax = 20
const shortLifeMs = 10 * dayMs
const kinds: readonly unknown[] = ['outage', 'proof', 'refusal', 'wait']

export const emptySchedule: Schedule = {
  atMs: 0,
  orderMs: 0,
  issuedMs: 0,
  outages: 0,
  refusals: 0,
  hasty: 0,
}

/** When the certificate should be replaced. Advice cannot put that into the last tenth of its life. */
export function renewalMs({ advice }: Schedule, { id, fromMs, untilMs }: HeldCertificate): number {
  const lifeMs = untilMs - fromMs
  if (advice?.renewMs !== undefined && advice.id === id)
    return Math.min(advice.renewMs, untilMs - lifeMs / 10)
  return fromMs + lifeMs * (lifeMs < shortLifeMs ? 1 / 2 : 2 / 3)
}

/** When to ask for renewal information. */
export function adviceMs({ advice }: Schedule, { id }: HeldCertificate): number {
  if (id === undefined) return Number.POSITIVE_INFINITY
  return advice?.id === id ? advice.askMs : 0
}

/** A window that stays the same keeps its time, and so does one that the authority fails to repeat. */
export function afterAdvice(
  schedule: Schedule,
  { id, window, waitMs }: RenewalAdvice & { readonly id: string },
  { nowMs, random }: Moment,
): Schedule {
  const { minMs, usualMs, maxMs } = advicePauses
  const askMs = nowMs + Math.min(Math.max(waitMs || usualMs, minMs), maxMs)
  const known = schedule.advice?.id === id ? schedule.advice : undefined
  if (window === undefined || (window.startMs === known?.startMs && window.endMs === known.endMs))
    return { ...schedule, advice: { ...known, id, askMs } }
  const share = new DataView(random.fill(new Uint8Array(4)).buffer).getUint32(0) / 2 ** 32
  const renewMs = window.startMs + share * (window.endMs - window.startMs)
  return { ...schedule, advice: { ...window, id, askMs, renewMs } }
}

/** `untilMs` is the end of the present certificate, before which there should be several more attempts. */
export function afterFailure(
  schedule: Schedule,
  failed: Omit<FailedOrder, 'cause'> & { readonly reason: string; readonly untilMs: number },
  { nowMs, random }: Moment,
): Schedule {
  const { waitMs, reason, untilMs } = failed
  const kind = waitMs > 0 ? 'wait' : failed.kind
  const failure = { reason, kind } as const
  if (kind === 'wait' || kind === 'outage') {
    const outages = schedule.outages + 1
    const pauseMs = Math.max(waitMs, backoffMs(outages, random, outagePauses))
    return { ...schedule, outages, failure, orderMs: nowMs + pauseMs }
  }
  const refusals = schedule.refusals + 1
  const boundMs = untilMs > nowMs ? Math.max(hourMs, (untilMs - nowMs) / 4) : dayMs
  const pauseMs = Math.min(refusalPauseMs(refusals, random), boundMs)
  return { ...schedule, outages: 0, refusals, failure, orderMs: nowMs + pauseMs }
}

/** An authority whose certificates are due at once must not cause one order after another. */
export function afterIssue(
  schedule: Schedule,
  { untilMs }: HeldCertificate,
  { nowMs, random }: Moment,
): Schedule {
  const hasty = nowMs - schedule.issuedMs < dayMs ? schedule.hasty + 1 : 0
  const pauseMs = hasty === 0 ? 0 : Math.min(refusalPauseMs(hasty, random), (untilMs - nowMs) / 3)
  const leastMs = hasty < hastyMax ? 0 : minuteMs
  return { ...emptySchedule, hasty, issuedMs: nowMs, orderMs: nowMs + Math.max(pauseMs, leastMs) }
}

/** If the clock was set back, each wait keeps its length. */
export function atTime(schedule: Schedule, nowMs: number): Schedule {
  const backMs = Math.max(0, schedule.atMs - nowMs)
  const { orderMs, advice } = schedule
  return {
    ...schedule,
    atMs: nowMs,
    orderMs: Math.min(Math.max(0, orderMs - backMs), nowMs + refusalMsMax),
    advice: advice && {
      ...advice,
      askMs: Math.min(advice.askMs - backMs, nowMs + advicePauses.maxMs),
    },
  }
}

/** What a schedule is about. */
export interface Subject {
  readonly acme: string
  readonly name: string
  /** The other settings, a change of which may have mended a failure. */
  readonly settings: string
}

export function encodeSchedule(schedule: Schedule, subject: Subject): string {
  return JSON.stringify({ ...subject, ...schedule })
}

/** A damaged schedule, and that of another authority or name, count as empty. */
export function decodeSchedule(text: string, subject: Subject): Schedule {
  const parsed = parseBoundedJson(text)
  const found = (parsed.ok ? (parsed.value ?? {}) : {}) as Schedule & Subject
  const { atMs, orderMs, issuedMs, outages, refusals, hasty, advice } = found
  const numbers = { atMs, orderMs, issuedMs, outages, refusals, hasty }
  const isOurs = found.acme === subject.acme && found.name === subject.name
  if (!isOurs || !Object.values(numbers).every((one) => Number.isFinite(one) && one >= 0))
    return emptySchedule
  const [reason, kind] = [lineOf(found.failure?.reason), found.failure?.kind]
  const failure = reason && kind && kinds.includes(kind) ? { reason, kind } : undefined
  const isAdvice = Number.isFinite(advice?.askMs) && Number.isFinite(advice?.renewMs ?? 0)
  const schedule = { ...numbers, failure, advice: isAdvice ? advice : undefined }
  const mayBeMended = found.settings !== subject.settings && kind !== 'wait'
  return mayBeMended ? { ...schedule, orderMs: 0, failure: undefined } : schedule
}

function refusalPauseMs(count: number, random: Random): number {
  return backoffMs(2 * count - 1, random, refusalPauses)
}
