// The status reports of a node (RFC 9171 §5, §6.1.1). The creator of a bundle requests them and
// chooses the address. To prevent abuse, they are only sent to the node from which the bundle
// comes, and their rate is limited.

import { type Clock, TokenBucket } from '@myelin/base'
import { type Endpoint, nobody, nodeOf, standardEndpoint } from '../bundle/endpoint.ts'
import { bundleFlags, dtnEpochMs } from '../bundle/primary-block.ts'
import { encodeStatusReport, type ReportEvent, type ReportReason } from '../bundle/status-report.ts'
import { reportsPerSecondMax } from '../limits.ts'
import type { HeldBundle } from './held-bundle.ts'

const flagOf: Readonly<Record<ReportEvent, number>> = {
  received: bundleFlags.reportReception,
  forwarded: bundleFlags.reportForwarding,
  delivered: bundleFlags.reportDelivery,
  deleted: bundleFlags.reportDeletion,
}

export interface Report {
  readonly to: Endpoint
  readonly payload: Uint8Array
}

export class Reports {
  readonly #clock: Clock
  readonly #rate: TokenBucket

  constructor(clock: Clock) {
    this.#clock = clock
    this.#rate = new TokenBucket(
      { perSecond: reportsPerSecondMax, burst: reportsPerSecondMax },
      clock.monotonicMs(),
    )
  }

  /** Returns the report about a bundle, if it was requested. */
  of(
    { primary, payloadBytes }: Pick<HeldBundle, 'primary' | 'payloadBytes'>,
    event: ReportEvent,
    reason: ReportReason = 'no_information',
  ): Report | undefined {
    const { flags, source, reportTo, created, fragment } = primary
    if ((flags & flagOf[event]) === 0 || reportTo === nobody) return undefined
    if (nodeOf(reportTo) !== nodeOf(source)) return undefined
    if (!this.#rate.take(1, this.#clock.monotonicMs())) return undefined
    const isTimed = (flags & bundleFlags.reportTime) !== 0
    const payload = encodeStatusReport({
      events: { [event]: isTimed ? this.#clock.wallMs() - dtnEpochMs : undefined },
      reason,
      source,
      created,
      fragment: fragment && { offset: fragment.offset, bytes: payloadBytes },
    })
    return { to: standardEndpoint(reportTo), payload }
  }
}
