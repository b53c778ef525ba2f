// The certificate of a site, from an authority that speaks ACME. A new one is used as soon as it is valid.
// No failure stops the agent: it is told as trouble, and tried again when the schedule allows.

import {
  describeError,
  type Logger,
  type Store,
  type Timer,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { TlsIdentity } from '@myelin/transport'
import { firstCertificateMsMax } from '../limits.ts'
import { certificateFile, scheduleFile } from '../names.ts'
import { lineOf } from './acme-resource.ts'
import { type HeldCertificate, heldOf, type StoredCertificate } from './held-certificate.ts'
import {
  adviceMs,
  afterAdvice,
  afterFailure,
  afterIssue,
  atTime,
  decodeSchedule,
  encodeSchedule,
  type Failure,
  type Moment,
  renewalMs,
  type Schedule,
  type Subject,
} from './schedule.ts'
import { askAdvice, orderCertificate, type SiteAuthorityParts } from './site-authority.ts'

export interface SiteCertificateParts extends SiteAuthorityParts {
  readonly store: Pick<Store, 'get' | 'put'>
  readonly logger: Logger
}

/** Why there is no new certificate. */
export interface CertificateTrouble {
  readonly says: string
  readonly mend: string
  /** Undefined if it was before this start. */
  readonly cause?: unknown
}

/** Timers stand still while a machine sleeps, so it looks at the clock at least this often. */
const lookMsMax = 3_600_000
const lookMsMin = 1000
const storeAgainMs = 60_000

/** Renews until the signal ends it. Without a stored certificate, it gives the first order a moment. */
export async function keepSiteCertificate(parts: SiteCertificateParts): Promise<SiteCertificate> {
  const { clock, signal } = parts
  const site = await SiteCertificate.open(parts)
  let timer: Timer | undefined
  const look = async () => {
    const pauseMs = await site.look()
    if (!signal.aborted) timer = clock.setTimer(pauseMs, () => void look())
  }
  signal.addEventListener('abort', () => timer?.cancel())
  const first = look()
  if (site.identity !== undefined) return site
  const late = Promise.withResolvers<void>()
  const patience = clock.setTimer(firstCertificateMsMax, late.resolve)
  await Promise.race([first, late.promise])
  patience.cancel()
  return site
}

export class SiteCertificate {
  readonly #parts: SiteCertificateParts
  #held: HeldCertificate | undefined
  /** Its predecessor, if it came before its time. */
  #before: HeldCertificate | undefined
  #schedule: Schedule
  #cause: unknown
  /** Why the certificate is not in the home. */
  #unstored: string | undefined

  private constructor(
    parts: SiteCertificateParts,
    held: HeldCertificate | undefined,
    schedule: Schedule,
  ) {
    this.#parts = parts
    this.#held = held
    this.#before = usable(JSON.stringify(held?.stored.before ?? null), parts)
    this.#schedule = schedule
  }

  static async open(parts: SiteCertificateParts): Promise<SiteCertificate> {
    const read = async (path: string) =>
      utf8Decode((await parts.store.get(path)) ?? new Uint8Array()) ?? ''
    const held = usable(await read(certificateFile), parts)
    const schedule = decodeSchedule(await read(scheduleFile), subjectOf(parts))
    const site = new SiteCertificate(parts, held, schedule)
    if (parts.clock.wallMs() < schedule.orderMs) site.#report()
    return site
  }

  get identity(): TlsIdentity | undefined {
    return this.#served()?.identity
  }

  get trouble(): CertificateTrouble | undefined {
    const { failure, orderMs } = this.#schedule
    if (this.#unstored !== undefined) {
      const says = `the new one is in use, but cannot be stored (${this.#unstored})`
      return { says, mend: 'check the space and the permissions of the home' }
    }
    if (failure === undefined) return undefined
    const time = `${new Date(orderMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`
    const says = `${failure.reason}; the next attempt is at ${time}`
    return { says, mend: mendOf(failure, this.#parts), cause: this.#cause }
  }

  /** Does what is due, and resolves to the ms until the next look. Never rejects. One call at a time. */
  async look(): Promise<number> {
    const { clock, signal } = this.#parts
    const isSetBack = clock.wallMs() < this.#schedule.atMs
    this.#schedule = atTime(this.#schedule, clock.wallMs())
    if (isSetBack) await this.#remember(this.#schedule)
    if (this.#unstored !== undefined) await this.#store()
    if (clock.wallMs() >= this.#adviceMs()) await this.#askAdvice()
    if (clock.wallMs() >= this.#orderMs() && !signal.aborted) await this.#order()
    const pauseMs = Math.min(this.#adviceMs(), this.#orderMs()) - clock.wallMs()
    return Math.min(Math.max(pauseMs, lookMsMin), this.#unstored ? storeAgainMs : lookMsMax)
  }

  /** Without a valid predecessor it is the new one, since the clock of this machine may be behind. */
  #served(): HeldCertificate | undefined {
    const [held, before, nowMs] = [this.#held, this.#before, this.#parts.clock.wallMs()]
    const isEarly = held !== undefined && nowMs < held.fromMs
    return isEarly && before !== undefined && nowMs < before.untilMs ? before : held
  }

  #orderMs(): number {
    const [held, schedule] = [this.#held, this.#schedule]
    return Math.max(schedule.orderMs, held === undefined ? 0 : renewalMs(schedule, held))
  }

  /** RFC 9773 §4.3 forbids questions about an expired certificate. */
  #adviceMs(): number {
    const held = this.#held
    const isValid = held !== undefined && this.#parts.clock.wallMs() < held.untilMs
    return isValid ? adviceMs(this.#schedule, held) : Number.POSITIVE_INFINITY
  }

  async #askAdvice(): Promise<void> {
    const id = this.#held?.id as string
    const advice = await askAdvice(this.#parts, id)
    this.#schedule = afterAdvice(this.#schedule, { ...advice, id }, this.#moment())
    await this.#remember(this.#schedule)
  }

  async #order(): Promise<void> {
    const { name, logger, signal } = this.#parts
    const untilMs = this.#held?.untilMs ?? 0
    // An agent that crashes in each order must slow down too, so the attempt counts before it begins.
    const reason = 'the agent stopped during an order'
    const stopped = { kind: 'outage', waitMs: 0, reason, untilMs } as const
    await this.#remember(afterFailure(this.#schedule, stopped, this.#moment()))
    const outcome = await orderCertificate(this.#parts, this.#held?.id)
    if (signal.aborted) return
    if ('identity' in outcome) {
      this.#before = this.#parts.clock.wallMs() < outcome.fromMs ? this.#served() : undefined
      this.#held = outcome
      this.#schedule = afterIssue(this.#schedule, outcome, this.#moment())
      logger.log('info', 'site-certificate-issued', { name })
      await this.#store()
    } else {
      const failed = {
        ...outcome,
        untilMs,
        reason: lineOf(describeError(outcome.cause)) || 'no reason',
      }
      this.#cause = outcome.cause
      this.#schedule = afterFailure(this.#schedule, failed, this.#moment())
    }
    await this.#remember(this.#schedule)
    this.#report()
  }

  async #store(): Promise<void> {
    const before = this.#before && { ...this.#before.stored, before: undefined }
    const bytes = utf8Encode(JSON.stringify({ ...this.#held?.stored, before }))
    this.#unstored = await this.#parts.store
      .put(certificateFile, bytes)
      .then(() => undefined, describeError)
  }

  /** A full disk must not stop renewals, so the schedule then lasts only as long as the process. */
  async #remember(schedule: Schedule): Promise<void> {
    const { store, clock, logger, name, signal } = this.#parts
    if (signal.aborted) return
    const text = encodeSchedule({ ...schedule, atMs: clock.wallMs() }, subjectOf(this.#parts))
    await store.put(scheduleFile, utf8Encode(text)).catch((error) => {
      const reason = `${scheduleFile} cannot be written: ${describeError(error)}`
      logger.log('warn', 'site-certificate-failed', { name, reason })
    })
  }

  #report(): void {
    const { trouble } = this
    const { logger, name } = this.#parts
    if (trouble)
      logger.log('warn', 'site-certificate-failed', {
        name,
        reason: trouble.says,
        mend: trouble.mend,
      })
  }

  #moment(): Moment {
    return { nowMs: this.#parts.clock.wallMs(), random: this.#parts.random }
  }
}

function usable(text: string, parts: SiteCertificateParts): HeldCertificate | undefined {
  try {
    const stored: StoredCertificate = JSON.parse(text)
    return stored.acme === parts.acme ? heldOf(stored, parts) : undefined
  } catch {
    // It is missing, has expired, is for another name or is damaged, and a new one takes its place.
    return undefined
  }
}

function subjectOf({ acme, name, host, acmePort, acmeEmail }: SiteCertificateParts): Subject {
  return { acme, name, settings: [host, acmePort, acmeEmail].join(' ') }
}

function mendOf({ kind }: Failure, { name, acmePort }: SiteCertificateParts): string {
  const sooner = `to try sooner, delete ${scheduleFile} in the home and restart the agent`
  const mends: Record<Failure['kind'], string> = {
    wait: 'wait; the authority has named that time',
    outage: `check htx.acme, and that this machine reaches and trusts that authority; ${sooner}`,
    proof: `check that ${name} leads to this machine, and that port ${acmePort} is free and open; ${sooner}`,
    refusal: `check htx.name and htx.acmeEmail against what the authority says; ${sooner}`,
  }
  return mends[kind]
}
