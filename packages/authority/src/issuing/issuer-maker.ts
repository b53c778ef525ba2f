// Creates issuers: the first generation of a family and each next one, and requests to other
// authorities.

import { assert, equalBytes } from '@myelin/base'
import { capabilityText, hasCapabilities, type SigningKey } from '@myelin/identity'
import {
  type CertificateRequest,
  decodeCertificate,
  decodePemChain,
  encodeCertificateRequest,
  encodeName,
  makeCertificate,
  nameText,
} from '@myelin/identity/x509'
import { newSerialNumber, serialText } from '../authority-parts.ts'
import { labelInUrls, urlsOf } from '../authority-urls.ts'
import { AuthorityError, MembersError, membersUnsupported } from '../errors.ts'
import { clockSkewMs } from '../limits.ts'
import { claimWork, releaseWork } from '../register/work-claim.ts'
import {
  type Issuer,
  type IssuerSettings,
  type RequestedIssuer,
  storedCertificate,
} from './issuer.ts'
import { issuerError, pemOf } from './issuer-table.ts'
import type { IssuingParts } from './issuing-parts.ts'

interface Signer {
  readonly issuer: Issuer
  readonly key: SigningKey
}

/**
 * Creates the next generation of a family. Throws `AUTHORITY_ISSUER`, `AUTHORITY_KEY` or
 * `AUTHORITY_BUSY`.
 */
export async function makeIssuer(
  parts: IssuingParts,
  family: string,
  settings: IssuerSettings,
  /** The generation of the parent that signs, if not the active one. */
  signer?: Issuer,
): Promise<Issuer> {
  const { issuers, register, clock } = parts
  const generation = issuers.nextGeneration(family)
  const label = `${family}-${generation}`
  const parent = await parentOf(parts, settings, signer)
  await parts.members?.approveIssuer(family, settings)
  // If two processes created the same key, one would overwrite that of the other.
  if (!(await claimWork(register, label, clock.wallMs()))) throw underway(label)
  try {
    if (issuers.nextGeneration(family) !== generation) throw underway(label)
    await makeClaimed(parts, { label, family, generation, settings }, parent)
  } catch (error) {
    await register.write(() => releaseWork(register, label))
    throw error
  }
  return made(parts, label)
}

async function makeClaimed(
  parts: IssuingParts,
  issuer: RequestedIssuer,
  parent: Signer | undefined,
): Promise<void> {
  const { label, settings } = issuer
  const key = await parts.issuers.newKey(label, settings)
  const serialNumber = newSerialNumber(parts.random)
  const { publicKey } = key
  const signer = parent === undefined ? { parent, key } : { parent }
  const certificate = await signIssuer(parts, { settings, publicKey, serialNumber, ...signer })
  const insert = () => {
    parts.issuers.insert(issuer, [certificate, ...(parent?.issuer.chain ?? [])])
    releaseWork(parts.register, label)
  }
  const signedBy = parent?.issuer.label ?? label
  await keepCertificate(parts, { certificate, settings, issuer: signedBy }, insert)
}

/**
 * Signs the request of an issuer that another authority runs. Returns its chain, with its own
 * certificate first.
 */
export async function signIssuerRequest(
  parts: IssuingParts,
  request: CertificateRequest,
  settings: IssuerSettings & { readonly parent: string },
): Promise<readonly Uint8Array[]> {
  if (parts.members) throw membersUnsupported('an issuer whose key the members do not share')
  const parent = await parentOf(parts, settings)
  assert(parent !== undefined, 'an issuer has to sign the request')
  const serialNumber = newSerialNumber(parts.random)
  const { publicKey } = request
  const certificate = await signIssuer(parts, { settings, publicKey, serialNumber, parent })
  await keepCertificate(parts, { certificate, settings, issuer: parent.issuer.label })
  return [certificate, ...parent.issuer.chain]
}

interface MadeCertificate {
  readonly certificate: Uint8Array
  readonly settings: IssuerSettings
  readonly issuer: string
}

/** Stores the certificate together with `change`, and informs the audit log. */
async function keepCertificate(
  parts: IssuingParts,
  { certificate, settings, issuer }: MadeCertificate,
  change = () => {},
): Promise<void> {
  const { serialNumber, notAfterMs, subject } = storedCertificate(certificate)
  const { profile, capabilities } = settings
  const entry = { issuer, profile, notAfterMs, subject: nameText(subject) }
  const event = { ...entry, capabilities, serialNumber: serialText(serialNumber) }
  await parts.register.write(() => {
    change()
    const issuedMs = parts.clock.wallMs()
    parts.register.addCertificate({ ...entry, serialNumber, certificate, issuedMs })
    parts.outbox.put({ kind: 'certificate-issued', ...event })
  })
  await parts.outbox.deliver()
}

/**
 * Returns the DER of a request for the next generation, which another authority signs.
 * `adoptIssuer` accepts the answer.
 */
export async function requestIssuer(
  { issuers, register, members }: IssuingParts,
  family: string,
  settings: IssuerSettings,
): Promise<Uint8Array> {
  if (members) throw membersUnsupported('an issuer that another authority signs')
  const generation = issuers.nextGeneration(family)
  const label = `${family}-${generation}`
  const key = await issuers.newKey(label, settings)
  const request = await encodeCertificateRequest({ subject: encodeName(settings.subject) }, key)
  await register.write(() => issuers.insert({ label, family, generation, settings }, []))
  return request
}

/**
 * Accepts the certificate of a requested issuer and those above it. These become issuers without a
 * key, so that their revocation lists are available here. Throws `AUTHORITY_ISSUER`.
 */
export async function adoptIssuer(parts: IssuingParts, pem: string): Promise<Issuer> {
  const { issuers, register } = parts
  const chain = decodePemChain(pem)
  if (!chain.ok) throw issuerError(`the file is not a certificate chain (${chain.fault}); use PEM`)
  const certificates = chain.value.map((bytes) => {
    const certificate = decodeCertificate(bytes)
    if (certificate.ok) return certificate.value
    throw issuerError(`a certificate in the chain is not valid (${certificate.fault})`)
  })
  const [own, ...above] = certificates
  const requested = []
  for (const one of issuers.requested())
    if (own && isSameKey(await issuers.keyOf(one.label), own.publicKey)) requested.push(one)
  const [issuer] = requested
  if (issuer === undefined)
    throw issuerError('no issuer of this authority has requested this certificate')
  if (above.length === 0)
    throw issuerError(
      'the certificates above it are missing; use the complete chain with the root at its end',
    )
  await register.write(() => {
    const sql = 'UPDATE issuers SET chain = ? WHERE label = ?'
    register.run(sql, pemOf(chain.value), issuer.label)
    for (const i of above.keys()) {
      const label = labelInUrls(certificates[i]?.crlDistributionPoints) ?? `above-${i + 1}`
      if (issuers.byLabel(label) !== undefined) continue
      const [, family = label, generation = '1'] = /^(.+)-(\d+)$/.exec(label) ?? []
      const settings = { ...issuer.settings, profile: 'root', parent: undefined } as const
      const external = { label, family, generation: Number(generation), settings }
      issuers.insert(external, chain.value.slice(i + 1))
    }
  })
  return made(parts, issuer.label)
}

/**
 * Creates the next generation of each family that is due, if the keys for signing are available.
 */
export async function renewIssuers(parts: IssuingParts): Promise<Issuer[]> {
  const { issuers, log } = parts
  const newest = new Map(issuers.all().map((issuer) => [issuer.family, issuer]))
  const renewed: Issuer[] = []
  for (const [family, { label, isRoot, settings }] of newest) {
    if (!issuers.isNextDue(family)) continue
    const signer = isRoot ? label : settings.parent && issuers.active(settings.parent)?.label
    if (signer === undefined || (await issuers.keyOf(signer)) === undefined)
      log.log('warn', 'issuer-needs-renewal', { issuer: label })
    else renewed.push(...(await makeUnlessUnderway(parts, family, settings)))
  }
  return renewed
}

async function makeUnlessUnderway(
  parts: IssuingParts,
  family: string,
  settings: IssuerSettings,
): Promise<Issuer[]> {
  try {
    return [await makeIssuer(parts, family, settings)]
  } catch (error) {
    if (error instanceof AuthorityError && error.code === 'AUTHORITY_BUSY') return []
    if (!(error instanceof MembersError)) throw error
    // A new key takes all members. Revocation lists take fewer, and must not wait for it.
    parts.log.log('warn', 'no-successor', { family, error: error.message })
    return []
  }
}

function underway(label: string): AuthorityError {
  const message = `another process is creating ${label}; try again in a moment`
  return new AuthorityError('AUTHORITY_BUSY', message, { kind: 'recoverable' })
}

async function parentOf(
  { issuers }: IssuingParts,
  { parent, ...settings }: IssuerSettings,
  signer?: Issuer,
): Promise<Signer | undefined> {
  if (parent === undefined) return undefined
  const issuer = signer ?? issuers.active(parent)
  if (issuer === undefined)
    throw issuerError(`there is no issuer "${parent}" to sign it; create that first`)
  const { pathLength: above } = issuer.settings
  const { pathLength: own } = settings
  if (above !== undefined && (above === 0 || own === undefined || own >= above))
    throw issuerError(`"${parent}" allows ${above} authorities below it; use a lower path length`)
  if (!hasCapabilities(issuer.ceiling, settings.capabilities)) {
    const ceiling = capabilityText(issuer.ceiling)
    throw issuerError(`"${parent}" can only grant ${ceiling}; remove the other capabilities`)
  }
  const key = await issuers.keyOf(issuer.label)
  if (key !== undefined) return { issuer, key }
  const hint = 'sign the request of "myelin ca intermediate --request" where it is'
  throw new AuthorityError(
    'AUTHORITY_KEY',
    `the key of ${issuer.label} is not available; ${hint}`,
    {
      kind: 'usage',
    },
  )
}

interface Signing {
  readonly settings: IssuerSettings
  readonly publicKey: Uint8Array
  readonly serialNumber: Uint8Array
  /** Undefined if the certificate signs itself with `key`. */
  readonly parent: Signer | undefined
  readonly key?: SigningKey
}

function signIssuer(
  { clock, url }: IssuingParts,
  { settings, publicKey, serialNumber, parent, key = parent?.key }: Signing,
): Promise<Uint8Array> {
  assert(key !== undefined, 'a root signs with its own key')
  const nowMs = clock.wallMs()
  const endMs = nowMs + settings.lifetimeMs
  const above = parent?.issuer.certificate
  const permitted = (settings.policy.hosts ?? []).map((value) => ({ kind: 'dns', value }) as const)
  const { profile, subject, capabilities, pathLength } = settings
  return makeCertificate(
    {
      profile,
      subject,
      capabilities,
      pathLength,
      serialNumber,
      publicKey,
      notBeforeMs: nowMs - clockSkewMs,
      notAfterMs: Math.min(endMs, above?.notAfterMs ?? endMs),
      // With this, every verifier enforces the limits of the issuer, and not only this authority.
      nameConstraints: permitted.length > 0 ? { permitted, excluded: [] } : undefined,
      ...(parent && urlsOf(url, parent.issuer.label)),
    },
    { subject: above?.subject.encoded ?? encodeName(subject), key, keyId: above?.subjectKeyId },
  )
}

function made({ issuers }: IssuingParts, label: string): Issuer {
  const issuer = issuers.byLabel(label)
  if (issuer === undefined) throw issuerError(`${label} is gone from the register`)
  return issuer
}

function isSameKey(key: SigningKey | undefined, publicKey: Uint8Array): boolean {
  return key !== undefined && equalBytes(key.publicKey, publicKey)
}
