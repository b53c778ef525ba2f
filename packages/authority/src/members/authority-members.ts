// The keys of an authority that members share (docs/guides/access/threshold-authority.md). The members do
// not believe the authority: each reads what it is asked to sign, and wants grounds for it.

import { base64urlDecode, base64urlEncode, hexDecode, hexEncode, sleep } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { KeyProvider, SigningKey } from '@myelin/identity'
import { encodeGeneralName, type RevokedEntry } from '@myelin/identity/x509'
import { type AuthorityParts, serialText } from '../authority-parts.ts'
import { lacksMembers, MembersError, membersUnsupported } from '../errors.ts'
import type { IssuanceRequest } from '../issuing/issuance-policy.ts'
import type { Issuer, IssuerSettings } from '../issuing/issuer.ts'
import { IssuerTable } from '../issuing/issuer-table.ts'
import type { SharedKeys } from '../issuing/shared-keys.ts'
import { approvalWaitMs, serverBackoff, sharedAnswersMax, staleAttemptsMax } from '../limits.ts'
import { RegisterReplica } from '../replica/register-replica.ts'
import { keyFingerprint } from '../revocation/trust-bundle.ts'
import { linkedLog } from './linked-log.ts'
import { awaitApproval, callMembers } from './member-calls.ts'
import type { Grant, Grounds, MemberLink, MemberNews, MemberRequest } from './member-link.ts'

/** The members know more than the register did: it was restored, or another process was faster. */
const staleFaults: ReadonlySet<string> = new Set(['revocation_dropped', 'distrust_dropped'])

export class AuthorityMembers implements SharedKeys {
  readonly keys: KeyProvider
  readonly #link: MemberLink
  readonly #parts: AuthorityParts
  readonly #issuers: IssuerTable
  /** The request for the issuer of each family that is being created. */
  readonly #requests = new Map<string, string>()
  #news: MemberNews = { revocations: [], distrusted: [] }
  #answers = 0

  constructor(link: MemberLink, parts: AuthorityParts) {
    this.#link = link
    this.#parts = parts
    this.#issuers = new IssuerTable(parts)
    const registerLog = linkedLog(link)
    parts.register.attach((database) => new RegisterReplica(database, { ...parts, registerLog }))
    this.keys = {
      name: 'members',
      algorithms: ['ed25519'],
      generate: async (label) => {
        const request = this.#requests.get(label.slice(0, label.lastIndexOf('-')))
        const { publicKey } = await callMembers(link, 'threshold-generate', { label, request })
        return this.#keyOf(base64urlDecode(publicKey) as Uint8Array)
      },
      open: async (label) => {
        const issuer = this.#issuers.byLabel(label)
        return issuer && this.#keyOf(issuer.certificate.publicKey)
      },
      list: async () =>
        this.#issuers.all().map(({ label, certificate: { publicKey } }) => {
          return { label, algorithm: 'ed25519', publicKey }
        }),
      remove: async () => false,
      [Symbol.asyncDispose]: async () => {},
    }
  }

  get distrusted(): readonly string[] {
    return this.#news.distrusted
  }

  unregistered({ certificate }: Issuer, listed: readonly RevokedEntry[]): RevokedEntry[] {
    const own = keyFingerprint(certificate)
    const known = new Set(listed.map(({ serialNumber }) => serialText(serialNumber)))
    return this.#news.revocations
      .filter(({ key, serialNumber }) => key === own && !known.has(serialNumber))
      .map((entry) => ({ ...entry, serialNumber: hexDecode(entry.serialNumber) as Uint8Array }))
  }

  async inStep<Value>(work: () => Promise<Value>): Promise<Value> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await work()
      } catch (error) {
        const isStale = error instanceof MembersError && staleFaults.has(error.fault)
        if (!isStale || attempt >= staleAttemptsMax) throw error
      }
      // The others are believed only if there is no signature without them.
      await this.#catchUp(attempt > 1)
    }
  }

  async answer<Value>(work: () => Promise<Value>): Promise<Value | undefined> {
    if (this.#answers >= sharedAnswersMax) return undefined
    this.#answers += 1
    try {
      await this.#parts.register.catchUp()
      return await this.inStep(work)
    } catch (error) {
      if (error instanceof MembersError) return undefined
      throw error
    } finally {
      this.#answers -= 1
    }
  }

  async whenPresent<Value>(work: (isRepeated: boolean) => Promise<Value>): Promise<Value> {
    let told = ''
    for (;;) {
      try {
        return await work(told !== '')
      } catch (error) {
        if (!lacksMembers(error) || this.#link.waitsForMembers === undefined) throw error
        if (told !== error.message) this.#link.waitsForMembers(error.message)
        told = error.message
      }
      await sleep(this.#parts.clock, serverBackoff.firstMs, this.#link.signal)
    }
  }

  async approveIssuer(family: string, settings: IssuerSettings): Promise<void> {
    if (settings.algorithm !== 'ed25519')
      throw membersUnsupported(`an issuer with the algorithm ${settings.algorithm}`)
    // The charter is the request for the root, and a successor keeps the approved settings.
    if (family === 'root') return
    const request = { kind: 'issuer', family, settings } as const
    const before = this.#issuers.newest(family)?.settings
    if (JSON.stringify(before) !== JSON.stringify(settings)) await this.#approved(request)
    this.#requests.set(family, JSON.stringify(request))
  }

  async approveToken(
    { hash, expiresMs }: { readonly hash: Uint8Array; readonly expiresMs: number },
    wanted: Omit<IssuanceRequest, 'publicKey'>,
  ): Promise<void> {
    const grant = grantFrom(wanted)
    await this.#approved({ kind: 'token', nonce: hexEncode(hash), expiresMs, grant })
  }

  async approveRecovery({
    sinceMs,
    expiresMs,
    subjects,
  }: Parameters<SharedKeys['approveRecovery']>[0]): Promise<void> {
    await this.#approved({ kind: 'recovery', sinceMs, expiresMs, ...(subjects && { subjects }) })
  }

  async approveGrace(graceMs: number): Promise<void> {
    await this.#approved({ kind: 'grace', graceMs })
  }

  async endRecovery(): Promise<string | undefined> {
    try {
      const { unconfirmed } = await callMembers(this.#link, 'threshold-end-recovery', {})
      return unconfirmed.length > 0
        ? `${unconfirmed.join(', ')} did not confirm the end`
        : undefined
    } catch (error) {
      if (error instanceof MembersError) return error.message
      throw error
    }
  }

  async isDistrusted({ certificate }: Issuer): Promise<boolean> {
    await this.#catchUp(false)
    return this.distrusted.includes(keyFingerprint(certificate))
  }

  async keyFor(request: IssuanceRequest, issuer: Issuer): Promise<SigningKey> {
    const grounds = await this.#groundsFor({ ...request, issuer: issuer.family })
    return this.#keyOf(issuer.certificate.publicKey, grounds)
  }

  async #groundsFor(request: IssuanceRequest): Promise<Grounds> {
    const { publicKey, agentBinding: _, grounds, ...wanted } = request
    const grant = grantFrom(wanted)
    if (grounds !== undefined && 'token' in grounds) return { approval: hexEncode(grounds.token) }
    if (grounds !== undefined) {
      const { renews, proof } = grounds
      return { renews: base64urlEncode(renews), proof: proof && base64urlEncode(proof) }
    }
    // Only the authority's own HTTPS server asks for a certificate without a subject.
    if (grant.profile === 'server' && Object.keys(grant.subject).length === 0)
      return { approval: await this.#approved({ kind: 'server', grant }) }
    const { random, clock } = this.#parts
    const nonce = hexEncode(random.fill(new Uint8Array(16)))
    const expiresMs = Math.floor(clock.wallMs()) + 2 * approvalWaitMs
    const key = hexEncode(sha256(publicKey))
    return { approval: await this.#approved({ kind: 'certificate', nonce, expiresMs, grant, key }) }
  }

  #approved(request: MemberRequest): Promise<string> {
    return awaitApproval(this.#link, request, this.#parts.clock)
  }

  #keyOf(publicKey: Uint8Array, grounds: Grounds = {}): SigningKey {
    const key = keyFingerprint({ publicKey })
    const sign = async (bytes: Uint8Array) => {
      const replica = this.#parts.register.isReplicated && { isReplica: true }
      const params = { key, message: base64urlEncode(bytes), ...grounds, ...replica }
      const { signature } = await callMembers(this.#link, 'threshold-sign', params)
      return base64urlDecode(signature) as Uint8Array
    }
    return { algorithm: 'ed25519', publicKey, sign }
  }

  async #catchUp(isFresh: boolean): Promise<void> {
    const { register, outbox, clock } = this.#parts
    const news = await callMembers(this.#link, 'threshold-news', { isFresh })
    const sql = 'UPDATE issuers SET distrusted_ms = ? WHERE label = ? AND distrusted_ms IS NULL'
    await register.write(() => {
      for (const { serialNumber, revokedMs, reason } of news.revocations) {
        const serial = hexDecode(serialNumber) as Uint8Array
        const issuer = register.certificate(serial)?.issuer
        if (issuer !== undefined && register.revoke(serial, revokedMs, reason))
          outbox.put({ kind: 'certificate-revoked', issuer, serialNumber, reason })
      }
      for (const { label, certificate } of this.#issuers.all()) {
        if (!news.distrusted.includes(keyFingerprint(certificate))) continue
        if (register.run(sql, Math.floor(clock.wallMs()), label) > 0)
          outbox.put({ kind: 'issuer-distrusted', issuer: label })
      }
    })
    this.#news = news
  }
}

/** Members sign only what they can check, so a field that they do not know must not get lost. */
function grantFrom(request: Omit<IssuanceRequest, 'publicKey'>): Grant {
  const { issuer = '', profile, subject, altNames = [], ...others } = request
  const { capabilities, lifetimeMs, ...rest } = others
  const [other] = Object.entries(rest).filter(([, value]) => value !== undefined)
  if (other !== undefined) throw membersUnsupported(other[0])
  const names = altNames.map((name) => base64urlEncode(encodeGeneralName(name)))
  return { issuer, profile, subject, names, capabilities, lifetimeMs }
}
