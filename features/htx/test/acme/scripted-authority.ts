// An ACME authority in memory that knows every name already, and a site that asks it in virtual time.

import { generateKeyPairSync } from 'node:crypto'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { MemoryKey } from '@myelin/identity'
import {
  decodeCertificateRequest,
  encodeCertificate,
  encodeName,
  encodePem,
  extension,
} from '@myelin/identity/x509'
import { VirtualClock } from '@myelin/testkit'
import type { AcmeAnswer, AcmeRequest } from '../../src/feature/acme/acme-exchange.ts'
import {
  SiteCertificate,
  type SiteCertificateParts,
} from '../../src/feature/acme/site-certificate.ts'

export const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
const [origin, name] = ['https://authority.test', 'www.example.test']
const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const issuerKey = MemoryKey.fromPkcs8(privateKey.export({ type: 'pkcs8', format: 'der' }))

interface Payload {
  readonly replaces?: string
  readonly csr?: string
}

export function problem(status: number, type: string, headers: object = {}): AcmeAnswer {
  const text = JSON.stringify({
    type: `urn:ietf:params:acme:error:${type}`,
    detail: `it says ${type}`,
  })
  return { status, text, headers: { ...headers, 'content-type': 'application/problem+json' } }
}

export function json(document: object, headers: object = {}): AcmeAnswer {
  return {
    status: 200,
    text: JSON.stringify(document),
    headers: { location: `${origin}/order`, ...headers },
  }
}

export class ScriptedAuthority {
  readonly clock: VirtualClock = new VirtualClock()
  readonly store: SiteCertificateParts['store'] = memoryStore()
  readonly asked: { path: string; atMs: number; payload: Payload }[] = []
  /** Answers by the first part of the path, instead of the usual ones. Without `renewal` it offers no such information. */
  script: Record<string, (payload: Payload) => AcmeAnswer | undefined> = {}
  lifeMs: number = 90 * dayMs
  /** How long after its issue a certificate begins. */
  aheadMs: number = 0
  #chain: string | undefined

  /** Each call is a start of the same agent. */
  open(more: Partial<SiteCertificateParts> = {}): Promise<SiteCertificate> {
    const { clock, store } = this
    return SiteCertificate.open({
      name,
      acme: `${origin}/directory`,
      acmeEmail: undefined,
      host: '127.0.0.1',
      acmePort: 0,
      clock,
      store,
      random: systemRandom,
      logger: silentLogger,
      secret: new Uint8Array(32),
      authorities: () => [],
      signal: new AbortController().signal,
      exchange: (request) => this.#answer(request),
      ...more,
    })
  }

  /** Lets the time pass, with a restart before each look. Resolves to the last start. */
  async run(ms: number): Promise<SiteCertificate> {
    const untilMs = this.clock.wallMs() + ms
    for (;;) {
      const site = await this.open()
      const pauseMs = await site.look()
      if (this.clock.wallMs() >= untilMs) return site
      this.clock.skew(Math.min(Math.ceil(pauseMs), untilMs - this.clock.wallMs()))
    }
  }

  of(path: string): typeof this.asked {
    return this.asked.filter((one) => one.path.startsWith(`/${path}`))
  }

  async #answer({ url, body }: AcmeRequest): Promise<AcmeAnswer> {
    const path = url.slice(origin.length)
    const text = Buffer.from(JSON.parse(body ?? '{}').payload ?? '', 'base64url').toString()
    const payload: Payload = JSON.parse(text || '{}')
    this.asked.push({ path, payload, atMs: this.clock.wallMs() })
    const scripted = this.script[path.split('/')[1] as string]?.(payload)
    if (scripted !== undefined) return scripted
    const at = (known: string) => `${origin}/${known}`
    if (path === '/directory') {
      const renewalInfo = this.script.renewal && at('renewal')
      return json({
        newNonce: at('nonce'),
        newAccount: at('account'),
        newOrder: at('new'),
        renewalInfo,
      })
    }
    if (path === '/chain') return { status: 200, headers: {}, text: this.#chain ?? '' }
    if (path === '/new') this.#chain = undefined
    if (path === '/finish') this.#chain = await this.#issue(payload.csr ?? '')
    const status = this.#chain === undefined ? 'ready' : 'valid'
    return json({ status, finalize: at('finish'), certificate: at('chain') })
  }

  /** The key id and the serial number are those of the example in RFC 9773 §4.1. */
  async #issue(csr: string): Promise<string> {
    const request = decodeCertificateRequest(Buffer.from(csr, 'base64url'))
    if (!request.ok) throw new Error(request.fault)
    const [subject, notBeforeMs] = [
      encodeName({ commonName: 'site' }),
      this.clock.wallMs() + this.aheadMs,
    ]
    const extensions = [
      extension.subjectAltNames([{ kind: 'dns', value: name }], { isSubjectEmpty: false }),
      extension.authorityKeyId(Buffer.from('69885B6B87464041E1B37B847BA0AE2CDE01C8D4', 'hex')),
    ]
    const serialNumber = Uint8Array.of(0, 0x87, 0x65, 0x43, 0x20 + this.of('finish').length)
    const fields = {
      serialNumber,
      issuer: subject,
      subject,
      extensions,
      publicKey: request.value.publicKey,
    }
    const times = { notBeforeMs, notAfterMs: notBeforeMs + this.lifeMs }
    return encodePem('CERTIFICATE', await encodeCertificate({ ...fields, ...times }, issuerKey))
  }
}
