// Replaces the certificate of the HTTPS server when it is due, and as soon as any process has
// distrusted its issuer, because agents then refuse the server.

import { backoffMs, describeError, type Timer } from '@myelin/base'
import type { GeneralName } from '@myelin/identity/x509'
import type { CertificateAuthority } from '../certificate-authority.ts'
import { serverBackoff, watchMs } from '../limits.ts'
import { makeServerContext, type ServerContext } from './server-context.ts'

interface RenewalParts {
  readonly authority: CertificateAuthority
  readonly names: readonly GeneralName[]
  use(context: ServerContext): void
}

interface Served {
  readonly renewMs: number
  /** The label of the issuer that has signed the certificate. */
  readonly issuer: string
}

export class ContextRenewal implements Disposable {
  readonly #parts: RenewalParts
  #served: Served
  #timer: Timer | undefined
  /** The last attempt: how many issuers there were, and when to repeat it, on the monotonic clock. */
  #attempt = { issuers: 0, retryMs: 0 }
  #failures = 0

  constructor(parts: RenewalParts, served: Served) {
    this.#parts = parts
    this.#served = served
    this.#schedule()
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
  }

  #schedule(): void {
    const { clock, log } = this.#parts.authority.parts
    this.#timer = clock.setTimer(watchMs, () => {
      this.#schedule()
      this.#renewIfDue().catch((error: unknown) =>
        log.log('error', 'maintenance-failed', { error: describeError(error) }),
      )
    })
  }

  async #renewIfDue(): Promise<void> {
    const { authority, names, use } = this.#parts
    const { issuers, clock, random } = authority.parts
    const isTrusted = issuers.byLabel(this.#served.issuer)?.distrustedMs === undefined
    if (isTrusted && clock.wallMs() < this.#served.renewMs) return
    // An attempt may wait an hour for approvals that a new issuer does not need.
    const attempt = { issuers: issuers.all().length, retryMs: Number.POSITIVE_INFINITY }
    if (attempt.issuers === this.#attempt.issuers && clock.monotonicMs() < this.#attempt.retryMs)
      return
    this.#attempt = attempt
    try {
      const { context, ...served } = await makeServerContext(authority, names)
      use(context)
      this.#served = served
      this.#failures = 0
      // A certificate of a few minutes is due at once, because it is backdated.
      attempt.retryMs =
        served.renewMs > clock.wallMs() ? 0 : clock.monotonicMs() + serverBackoff.maxMs
    } catch (error) {
      this.#failures += 1
      attempt.retryMs = clock.monotonicMs() + backoffMs(this.#failures, random, serverBackoff)
      throw error
    }
  }
}
