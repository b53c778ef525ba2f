// Gets an OCSP answer for the agent's own certificate ahead of time and shows it beside the
// certificate, so that peers need not ask the responder. The answer is renewed at half of its
// validity, and an expired one is not shown.

import { type Clock, describeError, type Logger, type Timer } from '@myelin/base'
import { type Certificate, decodeCertificate, decodeOcspResponse } from '@myelin/identity/x509'
import type { HttpRules } from '@myelin/transport/http'

export interface StapleParts {
  readonly clock: Clock
  readonly logger: Logger
  readonly http?: HttpRules | undefined
  /** Called when there is another answer, or none any more. */
  changed(): void
}

const retryMs = 60_000
/** For answers that do not say how long they are valid. */
const lifetimeMs = 3_600_000

export class Staple implements Disposable {
  readonly #parts: StapleParts
  #asking: AbortController | undefined
  #timer: Timer | undefined
  #response: Uint8Array | undefined
  #endMs = 0

  constructor(parts: StapleParts) {
    this.#parts = parts
  }

  /** DER. Undefined while there is no valid answer. */
  get response(): Uint8Array | undefined {
    return this.#parts.clock.wallMs() < this.#endMs ? this.#response : undefined
  }

  /** Sets another certificate: DER, followed by its issuer. */
  of(chain: readonly Uint8Array[]): void {
    this[Symbol.dispose]()
    this.#response = undefined
    const [certificate, issuer] = chain.slice(0, 2).map(decode)
    if (certificate === undefined || issuer === undefined) return
    if (certificate.ocspUrls.length === 0) return
    this.#asking = new AbortController()
    void this.#ask(certificate, issuer, this.#asking.signal)
  }

  [Symbol.dispose](): void {
    this.#asking?.abort()
    this.#timer?.cancel()
  }

  async #ask(certificate: Certificate, issuer: Certificate, signal: AbortSignal): Promise<void> {
    const { clock, logger, http, changed } = this.#parts
    let waitMs = retryMs
    try {
      const { askOcsp } = await import('@myelin/authority')
      const response = await askOcsp({ certificate, issuer, signal, http })
      const decoded = response && decodeOcspResponse(response)
      if (signal.aborted || response === undefined || !decoded?.ok) return
      const nowMs = clock.wallMs()
      const { nextUpdateMs = nowMs + lifetimeMs } = decoded.value.answers[0] ?? {}
      this.#response = response
      this.#endMs = nextUpdateMs
      waitMs = Math.max(retryMs, (nextUpdateMs - nowMs) / 2)
      changed()
    } catch (error) {
      if (signal.aborted) return
      logger.log('warn', 'ocsp-not-stapled', { error: describeError(error), retryMs: waitMs })
    }
    this.#timer = clock.setTimer(waitMs, () => void this.#ask(certificate, issuer, signal))
  }
}

function decode(bytes: Uint8Array): Certificate | undefined {
  const decoded = decodeCertificate(bytes)
  return decoded.ok ? decoded.value : undefined
}
