// Issues anonymous credentials for the capabilities of a certificate. Each day has one BBS key for all members, which is in
// the audit log before it signs.
//
// A key provider cannot hold BBS keys. So the seed of a day is an Ed25519 signature, which is deterministic, by a key that
// signs nothing else. It is then as well protected as the other keys of the authority, and in their backups.

import { equalBytes, err, hexEncode, ok, type Result, utf8Encode } from '@myelin/base'
import {
  type Credential,
  CredentialScheme,
  type CredentialTerms,
  dayOf,
  earlyMs,
} from '@myelin/bbs'
import { isFipsMode, wipe } from '@myelin/crypto'
import { allCapabilities, type CapabilityMask, type SigningKey } from '@myelin/identity'
import { capabilitiesOf, myelinOids } from '@myelin/identity/x509'
import { serialText } from '../authority-parts.ts'
import { AuthorityError, membersUnsupported } from '../errors.ts'
import { grantOf } from '../grants.ts'
import { agentNamed } from '../issuing/issuance.ts'
import { storedCertificate } from '../issuing/issuer.ts'
import type { IssuingParts } from '../issuing/issuing-parts.ts'
import { clockSkewMs } from '../limits.ts'
import type { CredentialFault } from './credential-messages.ts'

const keyLabel = 'anonymous-credentials'
/** The newest keys that are in the audit log. */
const loggedSetting = 'credential keys'
const loggedMax = 4

interface Day {
  readonly terms: CredentialTerms
  readonly secretKey: Uint8Array
  /** Signing is deterministic, so there are at most 256 signatures to make in a day. */
  readonly issued: Map<CapabilityMask, Promise<Credential>>
}

export class CredentialDesk implements AsyncDisposable {
  readonly #parts: IssuingParts
  readonly #key: SigningKey
  readonly #scheme: CredentialScheme
  readonly #days = new Map<number, Promise<Day>>()

  private constructor(parts: IssuingParts, key: SigningKey, scheme: CredentialScheme) {
    this.#parts = parts
    this.#key = key
    this.#scheme = scheme
  }

  /** Throws `AUTHORITY_KEY`, `AUTHORITY_MEMBERS`, and `BASE_PACKAGE` without the library. */
  static async open(parts: IssuingParts): Promise<CredentialDesk> {
    const { keys, members } = parts
    // One machine would hold a key that grants everything.
    if (members !== undefined) throw membersUnsupported('--credentials')
    if (isFipsMode()) throw unable('are not available in FIPS mode')
    if (!keys.algorithms.includes('ed25519'))
      throw unable(`need an Ed25519 key, which the provider ${keys.name} cannot make`)
    await using opening = new AsyncDisposableStack()
    const scheme = opening.use(new CredentialScheme())
    await scheme.load()
    const key = (await keys.open(keyLabel)) ?? (await keys.generate(keyLabel, 'ed25519'))
    opening.move()
    return new CredentialDesk(parts, key, scheme)
  }

  /** The caller has proved that it has the key of this certificate. */
  async issue(serialNumber: Uint8Array, day: number): Promise<Result<Credential, CredentialFault>> {
    const { clock, log, outbox } = this.#parts
    const [first, last] = [dayOf(clock.wallMs() - clockSkewMs), dayOf(clock.wallMs() + earlyMs)]
    if (!Number.isInteger(day) || day < first || day > last) return err('credential_day')
    const granted = await this.#grantOf(serialNumber)
    if (!granted.ok) return granted
    for (const past of this.#days.keys()) if (past < first) this.#days.delete(past)
    const { terms, secretKey, issued } = await once(this.#days, day, () => this.#begin(day))
    await outbox.deliver()
    const sign = () => this.#scheme.issue(terms, secretKey, granted.value)
    const credential = await once(issued, granted.value, sign)
    log.log('info', 'credential-issued', { serialNumber: serialText(serialNumber), day })
    return ok(credential)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#scheme[Symbol.asyncDispose]()
  }

  async #grantOf(serialNumber: Uint8Array): Promise<Result<CapabilityMask, CredentialFault>> {
    const { register, issuers, clock } = this.#parts
    const entry = register.certificate(serialNumber)
    const issuer = entry && issuers.byLabel(entry.issuer)
    if (entry === undefined || issuer === undefined) return err('certificate_unknown')
    const certificate = storedCertificate(entry.certificate)
    const binding = certificate.extensions.get(myelinOids().agentBinding)?.value
    const agent = agentNamed(entry.profile, certificate.publicKey, binding)
    if (agent === undefined) return err('credential_no_agent')
    const grant = await grantOf(this.#parts, agent)
    if (!grant.ok) return grant
    const isDistrusted = issuers
      .all()
      .filter(({ distrustedMs }) => distrustedMs !== undefined)
      .some((one) => issuer.chain.some((above) => equalBytes(above, one.certificate.encoded)))
    // It is read again, because a source of grants can take seconds.
    if (isDistrusted || register.certificate(serialNumber)?.revokedMs !== undefined)
      return err('certificate_revoked')
    if (clock.wallMs() >= entry.notAfterMs) return err('certificate_expired')
    const own = capabilitiesOf(certificate)
    const ceiling = issuer.ceiling & (grant.value ?? allCapabilities) & allCapabilities
    return ok(own.ok ? own.value & ceiling : 0)
  }

  async #begin(day: number): Promise<Day> {
    const { register, outbox } = this.#parts
    const seed = await this.#key.sign(utf8Encode(`myelin credential key 1\0${day}`))
    const { secretKey, publicKey } = await this.#scheme.keysOf(seed).finally(() => wipe(seed))
    const key = hexEncode(publicKey)
    await register.write(() => {
      const logged = register.setting(loggedSetting)?.split(' ') ?? []
      if (logged.includes(key)) return
      register.set(loggedSetting, [...logged, key].slice(-loggedMax).join(' '))
      outbox.put({ kind: 'credential-key', day, key })
    })
    const network = register.setting('network') ?? ''
    return { terms: { network, day, publicKey }, secretKey, issued: new Map() }
  }
}

/** A failure is not kept. */
function once<Value>(kept: Map<number, Promise<Value>>, key: number, make: () => Promise<Value>) {
  const value = kept.get(key) ?? make()
  kept.set(key, value)
  value.catch(() => kept.delete(key))
  return value
}

function unable(why: string): AuthorityError {
  const message = `anonymous credentials ${why}; leave out --credentials`
  return new AuthorityError('AUTHORITY_KEY', message, { kind: 'usage' })
}
