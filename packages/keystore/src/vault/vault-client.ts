// Sends requests to a Vault or OpenBao server: JSON over HTTPS. The access token is renewed while
// possible, and requested again if the server no longer accepts it.

import { backoffMs, type Clock, sleep, type Timer } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { HttpClient, type HttpError, type HttpRules } from '@myelin/transport/http'
import { CallLimit } from '../call-limit.ts'
import { KeystoreError } from '../errors.ts'
import {
  vaultAnswerBytesMax,
  vaultAttemptsMax,
  vaultIdleMs,
  vaultRenewalMsMin,
  vaultRetryMs,
  vaultTimeoutMs,
} from '../limits.ts'

export interface VaultClientOptions {
  /** An address such as `https://vault.example.org:8200`. http is only allowed on this machine. */
  readonly address: string
  /** Returns the access token. Called at first, and when the last one is no longer accepted. */
  readonly token: () => string | Promise<string>
  /** For OpenBao and Vault Enterprise. */
  readonly namespace?: string | undefined
  /** The authorities of the server's certificate (PEM), instead of public ones. */
  readonly ca?: string | undefined
  /** The proxy and the TLS rules for its requests. */
  readonly http?: HttpRules | undefined
  readonly clock: Clock
}

export interface VaultRequest {
  readonly method: 'DELETE' | 'GET' | 'POST'
  /** Below `/v1/`. */
  readonly path: string
  readonly body?: object
}

export type VaultData = Readonly<Record<string, unknown>>

interface Answer {
  readonly status: number
  readonly document: VaultData
}

/** There were too many requests, the server is sealed or in standby, or a proxy cannot reach it. */
const worthRetrying: readonly number[] = [412, 429, 500, 502, 503, 504]

export class VaultClient {
  readonly #options: VaultClientOptions
  readonly #base: URL
  readonly #http: HttpClient
  readonly #limit = new CallLimit()
  #token: Promise<string> | undefined
  /** Undefined for a token that does not expire or cannot be renewed. */
  #renewal: Timer | undefined
  #isClosed = false

  constructor(options: VaultClientOptions) {
    this.#options = options
    this.#base = baseOf(options.address)
    this.#http = new HttpClient({
      rules: options.http,
      tls: { ca: options.ca },
      idleMs: vaultIdleMs,
      followsFetch: true,
    })
  }

  /** Gets a token, which also checks whether the server is available. */
  async connect(): Promise<void> {
    await this.#currentToken()
  }

  /** Returns the `data` of the answer, which may be empty; undefined for 404. */
  call(request: VaultRequest): Promise<VaultData | undefined> {
    return this.#limit.run(() => this.#call(request))
  }

  /** Stops renewing the token. */
  close(): void {
    this.#isClosed = true
    this.#renewal?.cancel()
  }

  async #call(request: VaultRequest): Promise<VaultData | undefined> {
    let answer = await this.#send(request, await this.#currentToken())
    if (answer.status === 403) {
      // The token may have expired, or its file may have been replaced, so the present one is tried
      // once.
      this.#token = undefined
      answer = await this.#send(request, await this.#currentToken())
    }
    return dataOf(request, answer)
  }

  async #currentToken(): Promise<string> {
    this.#token ??= this.#newToken().catch((error) => {
      this.#token = undefined
      throw error
    })
    return await this.#token
  }

  async #newToken(): Promise<string> {
    const token = (await this.#options.token()).trim()
    if (!/^[\x21-\x7e]{1,4096}$/.test(token)) {
      const message = 'the access token is empty or malformed; use one that may access transit'
      throw new KeystoreError('KEYSTORE_LOGIN', message, { kind: 'usage' })
    }
    const request = { method: 'GET', path: 'auth/token/lookup-self' } as const
    const { status, document } = await this.#send(request, token)
    // A token may not be allowed to look up itself. Then it is used until it expires.
    this.#planRenewal(status === 200 ? document.data : undefined, 'ttl')
    return token
  }

  /** The token is renewed at half of its lifetime, whether it is in use or not. */
  #planRenewal(about: unknown, lifetime: 'lease_duration' | 'ttl'): void {
    const { renewable, [lifetime]: seconds } = (about ?? {}) as Record<string, unknown>
    this.#renewal?.cancel()
    if (renewable === true && typeof seconds === 'number' && seconds > 0)
      this.#renewAfter((seconds * 1000) / 2)
  }

  #renewAfter(delayMs: number): void {
    if (this.#isClosed) return
    // A token that is near its maximum lifetime gets a shorter lease each time.
    const waitMs = Math.max(delayMs, vaultRenewalMsMin)
    this.#renewal = this.#options.clock.setTimer(waitMs, () => void this.#renew(waitMs))
  }

  /** `leftMs` is the remaining lifetime of the token. */
  async #renew(leftMs: number): Promise<void> {
    const token = this.#token
    if (token === undefined) return
    const request = { method: 'POST', path: 'auth/token/renew-self', body: {} } as const
    const answer = await this.#send(request, await token).catch(() => undefined)
    if (this.#token !== token) return
    if (answer?.status === 200) this.#planRenewal(answer.document.auth, 'lease_duration')
    else if (answer?.status === 403) this.#token = undefined
    else this.#renewAfter(leftMs / 2)
  }

  async #send(request: VaultRequest, token: string): Promise<Answer> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        const answer = await this.#sendOnce(request, token)
        if (attempt === vaultAttemptsMax || !worthRetrying.includes(answer.status)) return answer
      } catch (error) {
        if (attempt === vaultAttemptsMax || !isUnreachable(error)) throw error
      }
      const delayMs = backoffMs(attempt, systemRandom, { firstMs: vaultRetryMs, jitter: 0.25 })
      await sleep(this.#options.clock, delayMs)
    }
  }

  async #sendOnce({ method, path, body }: VaultRequest, token: string): Promise<Answer> {
    const { namespace } = this.#options
    const headers = {
      'X-Vault-Token': token,
      'X-Vault-Request': 'true',
      ...(namespace !== undefined && { 'X-Vault-Namespace': namespace }),
      ...(body !== undefined && { 'Content-Type': 'application/json' }),
    }
    const bounds = { timeoutMs: vaultTimeoutMs, bytesMax: vaultAnswerBytesMax }
    const request = { method, headers, body: body && JSON.stringify(body), ...bounds }
    try {
      const answer = await this.#http.ask(new URL(`v1/${path}`, this.#base), request)
      return { status: answer.status, document: parse(Buffer.from(answer.body).toString()) }
    } catch (cause) {
      if ((cause as HttpError).fault !== 'oversize')
        throw unreachable(this.#base, cause as HttpError)
      throw new KeystoreError(
        'KEYSTORE_ANSWER',
        'the answer of the server is too large; check its address',
      )
    }
  }
}

function baseOf(address: string): URL {
  const url = URL.parse(address)
  const isLocal = ['127.0.0.1', '[::1]', 'localhost'].includes(url?.hostname ?? '')
  const isSafe = url?.protocol === 'https:' || (url?.protocol === 'http:' && isLocal)
  if (url !== null && isSafe && url.username === '' && url.search === '')
    return new URL(url.href.endsWith('/') ? url : `${url.href}/`)
  const message =
    'the address of the server is not an https URL; write https://vault.example.org:8200 (http only to this machine)'
  throw new KeystoreError('KEYSTORE_OPTION', message, { kind: 'usage' })
}

function parse(text: string): VaultData {
  try {
    return { ...(JSON.parse(text === '' ? '{}' : text) as object) }
  } catch {
    return {}
  }
}

function dataOf(
  { method, path }: VaultRequest,
  { status, document }: Answer,
): VaultData | undefined {
  if (status === 404) return undefined
  if (status >= 200 && status < 300) return { ...(document.data as object | undefined) }
  const said = Array.isArray(document.errors) ? document.errors.map(String).join('; ') : ''
  const reason = said === '' ? `status ${status}` : said.replaceAll(/\s+/g, ' ').slice(0, 300)
  const what = `${method} ${path} was refused (${reason})`
  if (status === 403) {
    const hint = 'use a token whose policy allows this path'
    throw new KeystoreError('KEYSTORE_LOGIN', `${what}; ${hint}`, { kind: 'usage' })
  }
  if (worthRetrying.includes(status)) {
    const hint = 'unseal the server or wait until it is ready'
    throw new KeystoreError('KEYSTORE_PLACE', `${what}; ${hint}`, { kind: 'recoverable' })
  }
  const hint = 'see the manual of the transit engine'
  throw new KeystoreError('KEYSTORE_REFUSED', `${what}; ${hint}`, { kind: 'usage' })
}

function isUnreachable(error: unknown): boolean {
  return error instanceof KeystoreError && error.code === 'KEYSTORE_PLACE' && !isUntrusted(error)
}

/** The codes X509_V_ERR_…, and a certificate for another name. Trying again would not help. */
function isUntrusted({ cause }: KeystoreError): boolean {
  const code = (cause as NodeJS.ErrnoException | undefined)?.code ?? ''
  return /CERT|^ERR_TLS|UNABLE_TO_/.test(code)
}

function unreachable({ origin }: URL, cause: HttpError): KeystoreError {
  const reason = cause.proxyReason ?? cause.code ?? cause.message
  const error = new KeystoreError('KEYSTORE_PLACE', '', { cause })
  const hint = isUntrusted(error)
    ? 'set caFile to the authority of its certificate'
    : 'start it or check its address'
  const message = `cannot reach the server ${origin} (${reason}); ${hint}`
  return new KeystoreError('KEYSTORE_PLACE', message, { cause, kind: 'recoverable' })
}
