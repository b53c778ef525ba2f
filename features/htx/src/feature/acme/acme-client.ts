// Orders a certificate for one name from an authority such as Let's Encrypt (ACME, RFC 8555). It proves the name
// by answering a request over HTTP (§8.3), and asks when to renew (RFC 9773).

import { createPublicKey, type KeyObject, sign } from 'node:crypto'
import {
  backoffBoundMs,
  base64urlEncode,
  type Clock,
  describeError,
  sleep,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { orderPauseMsMax } from '../limits.ts'
import type { AcmeExchange, AcmeRequest } from './acme-exchange.ts'
import {
  lineOf,
  type Problem,
  type RenewalWindow,
  type Resource,
  readPauseMs,
  readProblem,
  readResource,
} from './acme-resource.ts'

export interface AcmeParts {
  /** The address of the authority's directory. */
  readonly directory: string
  readonly email: string | undefined
  /** A key of P-256. The authority knows the account by it. */
  readonly accountKey: KeyObject
  readonly exchange: AcmeExchange
  readonly clock: Clock
  readonly signal: AbortSignal
}

export interface AcmeOrder {
  readonly name: string
  /** The certificate request in DER. */
  readonly request: Uint8Array
  /** The id of the certificate that this one follows (RFC 9773 §5). */
  readonly replaces: string | undefined
  /** Answers requests for the path with the text, until it is disposed. */
  publish(path: string, text: string): Promise<Disposable>
}

export interface RenewalAdvice {
  readonly window: RenewalWindow | undefined
  /** When to ask again; 0 if the authority does not say. */
  readonly waitMs: number
}

/** The authority has answered with an error (§6.7). */
export class AcmeRefusal extends Error {
  readonly status: number
  /** Such as `rateLimited`. */
  readonly type: string | undefined
  /** From `Retry-After`; 0 without it. */
  readonly waitMs: number

  constructor({ type, detail }: Problem, status: number, waitMs: number) {
    super(detail)
    this.status = status
    this.type = type?.replace('urn:ietf:params:acme:error:', '')
    this.waitMs = waitMs
  }

  /** Whether it says "not now" rather than "not this". */
  get isBusy(): boolean {
    return this.status === 429 || this.status === 503 || this.type === 'rateLimited'
  }
}

/** The authority has not answered. */
export class AcmeOutage extends Error {}

interface Answer {
  readonly location: string
  readonly text: string
  readonly waitMs: number
}

const triesMax = 10
const polls = { firstMs: 100, maxMs: 5_000 } as const

export class AcmeClient {
  readonly #parts: AcmeParts
  /** The members are in the order that its thumbprint needs (RFC 7638 §3.2). */
  readonly #publicKey: object
  #addresses: Partial<Resource> = {}
  #account: string | undefined
  #nonce: string | undefined
  #stage: 'asking' | 'ordered' | 'proving' | 'proven' = 'asking'

  constructor(parts: AcmeParts) {
    const { crv, kty, x, y } = createPublicKey(parts.accountKey).export({ format: 'jwk' })
    this.#parts = parts
    this.#publicKey = { crv, kty, x, y }
  }

  /** How far the order has come. */
  get stage(): 'asking' | 'ordered' | 'proving' | 'proven' {
    return this.#stage
  }

  /** Resolves to the chain in PEM. Rejects with what the authority has said. */
  async order(wanted: AcmeOrder): Promise<string> {
    await this.#readDirectory()
    try {
      return await this.#order(wanted)
    } catch (error) {
      // It has lost its data since the order began, and the same key opens another account.
      if (!(error instanceof AcmeRefusal) || error.type !== 'accountDoesNotExist') throw error
      return await this.#order(wanted)
    }
  }

  /** Needs no account. The window is undefined if the authority has none, or one that ends before it starts. */
  async advice(certificateId: string): Promise<RenewalAdvice> {
    const { renewalInfo } = await this.#readDirectory()
    if (renewalInfo === undefined) return { window: undefined, waitMs: 0 }
    const url = `${renewalInfo.replace(/\/$/, '')}/${certificateId}`
    const { text, waitMs } = await this.#ask(url, 'GET')
    return { window: readResource(text).window, waitMs }
  }

  async #readDirectory(): Promise<Partial<Resource>> {
    this.#addresses = readResource((await this.#ask(this.#parts.directory, 'GET')).text)
    return this.#addresses
  }

  async #order({ name, request, replaces, publish }: AcmeOrder): Promise<string> {
    const { email } = this.#parts
    const contact = email === undefined ? [] : [`mailto:${email}`]
    this.#account = undefined
    // For a key that the authority knows, this only finds the account (§7.3.1).
    const account = await this.#post(this.#addresses.newAccount, {
      termsOfServiceAgreed: true,
      contact,
    })
    this.#account = account.location
    const created = await this.#create(name, replaces)
    this.#stage = 'ordered'
    const order = readResource(created.text)
    for (const authorization of order.authorizations) await this.#prove(authorization, publish)
    this.#stage = 'proven'
    await this.#until('ready', created.location)
    const finalized = await this.#post(order.finalize, { csr: base64urlEncode(request) })
    if (readResource(finalized.text).status === 'processing') await this.#pause(finalized.waitMs)
    const { certificate } = await this.#until('valid', created.location)
    return (await this.#post(certificate)).text
  }

  async #create(name: string, replaces: string | undefined): Promise<Answer> {
    const { newOrder, renewalInfo } = this.#addresses
    const identifiers = [{ type: 'dns', value: name }]
    try {
      if (replaces !== undefined && renewalInfo !== undefined)
        return await this.#post(newOrder, { identifiers, replaces })
    } catch (error) {
      // `alreadyReplaced` follows a restore or a lost answer. An authority that has forgotten the
      // certificate refuses in words of its own.
      if (!(error instanceof AcmeRefusal) || error.isBusy || error.waitMs > 0) throw error
    }
    return await this.#post(newOrder, { identifiers })
  }

  async #prove(address: string, publish: AcmeOrder['publish']): Promise<void> {
    const { status, challenge } = readResource((await this.#post(address)).text)
    if (status === 'valid') return
    if (challenge === undefined) throw new Error('the authority offers no proof over HTTP')
    const { url, token } = challenge
    this.#stage = 'proving'
    const thumbprint = base64urlEncode(sha256(utf8Encode(JSON.stringify(this.#publicKey))))
    using _answering = await publish(
      `/.well-known/acme-challenge/${token}`,
      `${token}.${thumbprint}`,
    )
    await this.#pause((await this.#post(url, {})).waitMs)
    await this.#until('valid', address)
  }

  /** The signal bounds the wait. */
  async #until(wanted: string, address: string): Promise<Resource> {
    for (let attempt = 1; ; attempt += 1) {
      const { text, waitMs } = await this.#post(address)
      const found = readResource(text)
      if (found.status === wanted) return found
      if (found.status !== 'pending' && found.status !== 'processing')
        throw new Error(found.detail ?? `the order is ${found.status ?? 'without a status'}`)
      await this.#pause(Math.max(waitMs, backoffBoundMs(attempt, polls)))
    }
  }

  async #pause(ms: number): Promise<void> {
    if (ms > 0) await sleep(this.#parts.clock, Math.min(ms, orderPauseMsMax), this.#parts.signal)
  }

  /** §6.2. Without a payload, the request only reads. */
  async #post(url: string | undefined, content?: object): Promise<Answer> {
    const encode = (value: object) => base64urlEncode(utf8Encode(JSON.stringify(value)))
    for (let tries = 1; ; tries += 1) {
      if (this.#nonce === undefined) await this.#ask(this.#addresses.newNonce, 'HEAD')
      const signer = this.#account === undefined ? { jwk: this.#publicKey } : { kid: this.#account }
      const header = encode({ alg: 'ES256', nonce: this.#nonce, url, ...signer })
      const payload = content === undefined ? '' : encode(content)
      const key = { key: this.#parts.accountKey, dsaEncoding: 'ieee-p1363' } as const
      const signature = base64urlEncode(sign('sha256', utf8Encode(`${header}.${payload}`), key))
      try {
        return await this.#ask(
          url,
          'POST',
          JSON.stringify({ protected: header, payload, signature }),
        )
      } catch (error) {
        if (!(error instanceof AcmeRefusal) || tries === triesMax) throw error
        // An order that has begun is worth a short wait (§6.6).
        const isBrief = error.waitMs > 0 && error.waitMs <= orderPauseMsMax
        if (error.isBusy && isBrief && this.#stage !== 'asking') await this.#pause(error.waitMs)
        // An authority may refuse any nonce, and sends another with the refusal (§6.5).
        else if (error.type !== 'badNonce') throw error
      }
    }
  }

  async #ask(
    url: string | undefined,
    method: AcmeRequest['method'],
    body?: string,
  ): Promise<Answer> {
    if (!url?.startsWith('https://') || !URL.canParse(url))
      throw new Error('this is no authority that speaks ACME over HTTPS')
    const { exchange, clock, signal } = this.#parts
    signal.throwIfAborted()
    const { status, headers, text } = await exchange({ url, method, body, signal }).catch(
      (cause) => {
        throw new AcmeOutage(`${lineOf(new URL(url).host)}: ${describeError(cause)}`, { cause })
      },
    )
    const { location = '', 'replay-nonce': nonce, 'retry-after': wait } = headers
    this.#nonce = nonce?.toString()
    const waitMs = readPauseMs(wait, clock.wallMs(), headers.date)
    if (status >= 200 && status < 300) return { location, text, waitMs }
    const isProblem = headers['content-type']?.startsWith('application/problem+json')
    const { type, detail = `${lineOf(url)} answers with ${status}` } = readProblem(
      isProblem ? text : '',
    )
    throw new AcmeRefusal({ type, detail }, status, waitMs)
  }
}
