// An ACME authority in memory (RFC 8555). Its answers are JSON and HTTP; their values are chosen (choices.ts).

import assert from 'node:assert/strict'
import { decodeCertificateRequest, encodePem } from '@myelin/identity/x509'
import type {
  AcmeAnswer,
  AcmeRequest,
} from '../../../../features/htx/src/feature/acme/acme-exchange.ts'
import type { Choices } from '../choices.ts'
import { certify, dayMs, nowMs, siteName } from './site-credentials.ts'

export const acmeOrigin = 'https://authority.test'

const hostile = 'a\r\nb\u001b[2J\u202e\u2028<日本語>'
const texts = ['', ' ', hostile, 'x'.repeat(100_000), '../../a', '\ud800', '__proto__']
const values: readonly unknown[] = [
  ...texts,
  null,
  true,
  0,
  -1,
  2 ** 53,
  1e300,
  [],
  {},
  [null],
  ['a'],
  { toString: 1 },
]
const addresses = [
  'http://authority.test/',
  'https://',
  'https://[',
  'file:///a',
  `${acmeOrigin}/${hostile}`,
]
const paths = [
  '/directory',
  '/nonce',
  '/account',
  '/orders',
  '/order',
  '/proof',
  '/finish',
  '/chain',
]
const statuses = ['pending', 'processing', 'ready', 'valid', 'invalid', 'revoked']
const pauses = ['0', '1', '-1', '0.001', '1e300', 'Infinity', 'NaN', '2147484', '9'.repeat(400)]
const dates = ['Fri, 31 Dec 9999 23:59:59 GMT', 'Thu, 01 Jan 1970 00:00:00 GMT']
const documents = [
  '',
  'null',
  '[]',
  '7',
  '"a"',
  '{',
  '<html>',
  `${'['.repeat(99_999)}${']'.repeat(99_999)}`,
]

export class AcmeAuthority {
  readonly #choices: Choices
  #status = 'pending'
  #publicKey: Uint8Array | undefined
  /** A status at which all that is asked for stays. */
  readonly #stuck: string | undefined

  constructor(choices: Choices) {
    this.#choices = choices
    this.#stuck = choices.value<string | undefined>(undefined, ...statuses)
  }

  async answer({ url, body }: AcmeRequest): Promise<AcmeAnswer> {
    const choices = this.#choices
    assert.equal(new URL(url).protocol, 'https:')
    const headers = {
      location: choices.value(`${acmeOrigin}/order`, ...addresses, ''),
      'replay-nonce': choices.value<string | undefined>('n', undefined, '', 'n'.repeat(16_000)),
      'retry-after': choices.value(choices.random.pick([undefined, '1']), ...pauses, ...dates),
    }
    if (choices.isOdd()) return this.#problem(headers)
    const text = await this.#document(url.slice(acmeOrigin.length), body)
    return { status: 200, headers, text: choices.isOdd() ? choices.random.pick(documents) : text }
  }

  #problem(headers: AcmeAnswer['headers']): AcmeAnswer {
    const { random } = this.#choices
    const type = `urn:ietf:params:acme:error:${random.pick(['badNonce', 'badNonce', 'rateLimited'])}`
    const problem = this.#json({ type, detail: random.pick(values) })
    return {
      status: random.pick([100, 204, 301, 400, 400, 400, 429, 503, 999]),
      headers: { ...headers, 'content-type': 'application/problem+json' },
      text: random.chance(0.8) ? problem : random.pick(documents),
    }
  }

  async #document(path: string, body: string | undefined): Promise<string> {
    const choices = this.#choices
    const at = (known: string) =>
      choices.value(acmeOrigin + known, ...addresses, ...paths.map((other) => acmeOrigin + other))
    if (path === '/chain') return await this.#chain()
    if (path === '/directory')
      return this.#json({
        newNonce: at('/nonce'),
        newAccount: at('/account'),
        newOrder: at('/orders'),
      })
    if (path === '/challenge') this.#status = 'ready'
    if (path === '/finish') this.#finish(body)
    const error = choices.value<unknown>(undefined, { detail: choices.random.pick(values) })
    if (path === '/proof') {
      const challenge = { type: 'http-01', url: at('/challenge'), token: 'token', error }
      const status = this.#status === 'pending' ? 'pending' : 'valid'
      const challenges = choices.list([challenge], [{ ...challenge, type: 'dns-01' }])
      return this.#json({ status: this.#stuck ?? choices.value(status, ...statuses), challenges })
    }
    return this.#json({
      status: this.#stuck ?? choices.value(this.#status, ...statuses),
      authorizations: choices.list([at('/proof')]),
      finalize: at('/finish'),
      certificate: at('/chain'),
      error,
    })
  }

  #finish(body: string | undefined): void {
    const payload = Buffer.from(JSON.parse(body ?? '{}').payload ?? '', 'base64url').toString()
    const request = decodeCertificateRequest(
      Buffer.from(JSON.parse(payload || '{}').csr ?? '', 'base64url'),
    )
    if (request.ok) this.#publicKey = request.value.publicKey
    this.#status = 'valid'
  }

  async #chain(): Promise<string> {
    const choices = this.#choices
    const [notBeforeMs, notAfterMs] = choices.value<readonly [number, number]>(
      [nowMs - dayMs, nowMs + 89 * dayMs],
      [0, 1000],
      [0, nowMs + dayMs],
      [nowMs, Date.UTC(9999, 11, 31)],
      [nowMs + 400 * dayMs, nowMs + 500 * dayMs],
    )
    const name = choices.value(siteName, 'other.test', '*.test')
    const publicKey = choices.value(this.#publicKey, undefined)
    const pem = (der: Uint8Array) => encodePem('CERTIFICATE', der)
    const chain = [await certify({ name, publicKey, notBeforeMs, notAfterMs }), await certify()]
    const others = [pem(Uint8Array.of(0x30, 0)), '-----BEGIN CERTIFICATE-----\n', hostile]
    return choices
      .list(
        chain.map((der) => pem(choices.bytes(der, 60_000))),
        others,
      )
      .join('')
  }

  /** Any member at any depth may be missing, or have a value of another type. */
  #json(document: object): string {
    const choices = this.#choices
    const change = (_: string, value: unknown) =>
      // Documents have many members, and most runs have to get past the first ones.
      choices.random.chance(0.3) && choices.isOdd()
        ? structuredClone(choices.random.pick([undefined, ...values]))
        : value
    return JSON.stringify(document, change) ?? ''
  }
}
