// The authority's join tokens, stored with what each one grants, by the hash of its secret. A token
// is valid for one key. The same key may use it again until it expires, and gets the same
// certificate. So a lost answer does not need a new token. A token is bound to its key in the
// transaction that stores the certificate, so a refusal does not use it up.

import {
  base64urlDecode,
  base64urlEncode,
  equalBytes,
  err,
  hexEncode,
  ok,
  type Result,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type CapabilityMask, hasCapabilities } from '@myelin/identity'
import {
  type CertificateRequest,
  type CertificateRequestFault,
  DerReader,
  decodeCapabilities,
  decodeCertificateRequest,
  encodeGeneralName,
  type GeneralName,
  myelinOids,
  readGeneralName,
} from '@myelin/identity/x509'
import { type AttestationPolicy, preparePolicy } from '../attested/attestation-policy.ts'
import type { AttestationFault } from '../attested/evidence-desk.ts'
import { membersUnsupported } from '../errors.ts'
import { tokenLifetimeMs, tokenLifetimeMsMax, tokenSecretBytes, tokensOpenMax } from '../limits.ts'
import { decodeEnrolmentToken, encodeEnrolmentToken } from './enrolment-token.ts'
import {
  agentNamed,
  type IssuanceFault,
  type IssuedCertificate,
  issueCertificate,
  issuerFor,
} from './issuance.ts'
import { checkGrant, type IssuanceRequest, type PolicyFault } from './issuance-policy.ts'
import { storedCertificate } from './issuer.ts'
import { issuerError } from './issuer-table.ts'
import type { IssuingParts } from './issuing-parts.ts'

const idBytes = 8

/** What the owner of the token gets: a certificate with these properties for a key of its own. */
export type EnrolmentGrant = Omit<
  IssuanceRequest,
  'publicKey' | 'agentBinding' | 'attestation' | 'grounds'
>

/** Options for a join token. */
export interface TokenOptions {
  readonly grant: EnrolmentGrant
  /** The address for enrolment: `https://ca.example.org:8443`. */
  readonly url: string
  /** How long the token is valid, in ms; one hour by default, 30 days at most. */
  readonly lifetimeMs?: number | undefined
  /** The evidence of trusted hardware that enrolment and each renewal need. */
  readonly attested?: AttestationPolicy | undefined
}

/** A new join token. */
export interface MadeToken {
  /** The text, which is a secret. */
  readonly text: string
  /** When the token expires, as Unix time in ms. */
  readonly expiresMs: number
}

/** Why an enrolment was refused. */
export type EnrolmentFault =
  | 'token_unknown'
  | 'token_expired'
  /** Another key has used it. */
  | 'token_used'
  /** The request asks for names or capabilities that the token does not grant. */
  | 'token_exceeded'
  | AttestationFault
  | CertificateRequestFault
  | IssuanceFault

interface StoredGrant extends Omit<EnrolmentGrant, 'altNames'> {
  /** The DER of each in base64url. */
  readonly names: readonly string[]
  /**
   * The hash of the policy, and the issuer. The field `issuer` is then empty, so that a version that
   * knows no attestation cannot redeem the token.
   */
  readonly attested?: { readonly policy: string; readonly issuer: string }
}

type TokenFault = PolicyFault | 'issuer_unknown'

interface DraftToken {
  readonly token: MadeToken
  /** Call this inside `register.write`. */
  save(): void
}

interface FoundToken {
  readonly grant: EnrolmentGrant
  /** That of its certificate, if it has one. */
  readonly serialNumber: Uint8Array | undefined
}

export class EnrolmentTokens {
  readonly #parts: IssuingParts

  constructor(parts: IssuingParts) {
    this.#parts = parts
  }

  /**
   * Creates a token. Resolves when it is durable. Requests that the issuer would refuse are refused
   * here.
   */
  async create(options: TokenOptions): Promise<Result<MadeToken, TokenFault>> {
    const made = await this.createAll([options])
    return made.ok ? ok(made.value[0] as MadeToken) : made
  }

  /** Creates many tokens in one transaction, in this order. If one is refused, none is valid. */
  async createAll(all: readonly TokenOptions[]): Promise<Result<MadeToken[], TokenFault>> {
    const { register, clock } = this.#parts
    const drafts: DraftToken[] = []
    for (const options of all) {
      const draft = await this.#draft(options)
      if (!draft.ok) return draft
      drafts.push(draft.value)
    }
    await register.write(() => {
      register.run('DELETE FROM tokens WHERE expires_ms <= ?', Math.floor(clock.wallMs()))
      const sql = 'SELECT count(*) AS count FROM tokens WHERE serial IS NULL'
      const count = Number(register.get(sql)?.count)
      if (count + drafts.length > tokensOpenMax)
        throw issuerError(
          `${count} unused join tokens exist, and ${tokensOpenMax} is the maximum; create fewer, or wait until some are used or expire`,
        )
      for (const { save } of drafts) save()
    })
    return ok(drafts.map(({ token }) => token))
  }

  async #draft({
    grant,
    url,
    attested,
    lifetimeMs = tokenLifetimeMs,
  }: TokenOptions): Promise<Result<DraftToken, TokenFault>> {
    const { register, random, clock } = this.#parts
    const issuer = issuerFor(this.#parts, grant.issuer)
    const root = issuer?.chain.at(-1)
    if (issuer === undefined || root === undefined) return err('issuer_unknown')
    const fault = checkGrant(grant, issuer)
    if (fault !== undefined) return err(fault)
    if (attested && this.#parts.members) throw membersUnsupported('a token that needs attestation')
    const policy = attested && (await preparePolicy(attested))
    const demand = policy && {
      issuer: '',
      attested: { policy: policy.hash, issuer: issuer.family },
    }
    const nowMs = Math.floor(clock.wallMs())
    const expiresMs = nowMs + Math.min(lifetimeMs, tokenLifetimeMsMax)
    const secret = random.fill(new Uint8Array(tokenSecretBytes))
    const { altNames = [], ...rest } = grant
    const names = altNames.map((name) => base64urlEncode(encodeGeneralName(name)))
    const stored: StoredGrant = { ...rest, issuer: issuer.family, names }
    const approved = { ...grant, issuer: issuer.family }
    await this.#parts.members?.approveToken({ hash: sha256(secret), expiresMs }, approved)
    const save = () => {
      policy?.save(register)
      register.run(
        'INSERT INTO tokens (hash, expires_ms, grants) VALUES (?, ?, ?)',
        ...[sha256(secret), expiresMs, JSON.stringify({ ...stored, ...demand })],
      )
    }
    const text = encodeEnrolmentToken({ root: sha256(root), expiresMs, secret, url })
    return ok({ token: { text, expiresMs }, save })
  }

  /** The tokens that can still get a certificate, without their secrets. */
  list(): { readonly id: string; readonly name: string; readonly expiresMs: number }[] {
    const { register, clock } = this.#parts
    const sql = 'SELECT * FROM tokens WHERE serial IS NULL AND expires_ms > ? ORDER BY expires_ms'
    return register.all(sql, clock.wallMs()).map(({ hash, grants, expires_ms }) => ({
      id: idOf(hash as Uint8Array),
      name: (JSON.parse(String(grants)) as StoredGrant).subject?.commonName ?? '',
      expiresMs: Number(expires_ms),
    }))
  }

  /** Takes the id or the text of a token. Resolves when that is durable, with false if no unused one matches. */
  withdraw(idOrText: string): Promise<boolean> {
    const { register } = this.#parts
    const token = decodeEnrolmentToken(idOrText.trim())
    const id = token.ok ? idOf(sha256(token.value.secret)) : idOrText
    const sql = 'DELETE FROM tokens WHERE serial IS NULL AND lower(hex(substr(hash, 1, ?))) = ?'
    return register.write(() => register.run(sql, idBytes, id) > 0)
  }

  /**
   * Signs the request (DER) of an agent that has the secret, with the names of the token. An attested
   * token needs `evidence`, the field "attestation" of the request.
   */
  async redeem(
    secret: Uint8Array,
    encoded: Uint8Array,
    evidence?: unknown,
  ): Promise<Result<IssuedCertificate, EnrolmentFault>> {
    const { register, members } = this.#parts
    const request = decodeCertificateRequest(encoded)
    if (!request.ok) return request
    const { publicKey } = request.value
    const [hash, keyHash] = [sha256(secret), sha256(publicKey)]
    const proven = await this.#prove(hash, request.value, evidence)
    if (!proven.ok) return proven
    // Each member binds its approval to the first key that it sees, so all must see the same one.
    const found = members
      ? await register.write(() => this.#claim(hash, keyHash))
      : this.#find(hash, keyHash)
    if (!found.ok) return found
    const { grant, serialNumber } = found.value
    if (serialNumber !== undefined) return this.#again(serialNumber)
    const asked = askedBy(request.value, grant)
    if (asked === undefined) return err('token_exceeded')
    const agentBinding = request.value.extensions.get(myelinOids().agentBinding)?.value
    const confirm = (own: Uint8Array): EnrolmentFault | undefined => {
      const claimed = this.#claim(hash, keyHash)
      if (!claimed.ok) return claimed.fault
      const sql = 'UPDATE tokens SET serial = ? WHERE hash = ? AND serial IS NULL'
      return register.run(sql, own, hash) > 0 ? undefined : 'token_used'
    }
    const wanted = { ...grant, ...proven.value, publicKey, agentBinding, capabilities: asked }
    const grounds = { token: hash }
    const issued = await issueCertificate(this.#parts, { ...wanted, grounds }, { confirm })
    if (issued.ok || issued.fault !== 'token_used') return issued
    // Another request was faster. If it had the same key, both get its certificate.
    const after = this.#find(hash, keyHash)
    return after.ok && after.value.serialNumber ? this.#again(after.value.serialNumber) : issued
  }

  /** Judges the evidence, if the token demands any and has no certificate yet. */
  async #prove(
    hash: Uint8Array,
    { publicKey, extensions }: CertificateRequest,
    shown: unknown,
  ): Promise<Result<Pick<IssuanceRequest, 'issuer' | 'attestation'>, AttestationFault>> {
    const { register, clock, evidence } = this.#parts
    const sql = 'SELECT grants FROM tokens WHERE hash = ? AND expires_ms > ? AND serial IS NULL'
    const row = register.get(sql, hash, clock.wallMs())
    const stored = row && (JSON.parse(String(row.grants)) as StoredGrant)
    if (stored?.attested === undefined) return ok({})
    const { policy, issuer } = stored.attested
    const binding = extensions.get(myelinOids().agentBinding)?.value
    const agent = agentNamed('agent', publicKey, binding)
    const proven = await evidence.judge({
      holder: hexEncode(hash),
      policy,
      publicKey,
      agent,
      shown,
    })
    return proven.ok ? ok({ issuer, attestation: proven.value }) : proven
  }

  /** Binds the token to the first key that uses it. Call this inside `register.write`. */
  #claim(hash: Uint8Array, keyHash: Uint8Array): Result<FoundToken, EnrolmentFault> {
    const found = this.#find(hash, keyHash)
    if (found.ok)
      this.#parts.register.run('UPDATE tokens SET used_by = ? WHERE hash = ?', keyHash, hash)
    return found
  }

  /** Returns the token if this key may use it. */
  #find(hash: Uint8Array, keyHash: Uint8Array): Result<FoundToken, EnrolmentFault> {
    const { register, clock } = this.#parts
    const row = register.get('SELECT * FROM tokens WHERE hash = ?', hash)
    if (row === undefined) return err('token_unknown')
    if (clock.wallMs() >= Number(row.expires_ms)) return err('token_expired')
    const usedBy = row.used_by as Uint8Array | null
    if (usedBy !== null && !equalBytes(usedBy, keyHash)) return err('token_used')
    const { names, attested: _, ...grant } = JSON.parse(String(row.grants)) as StoredGrant
    const altNames = names.map(storedName)
    const serialNumber = (row.serial as Uint8Array | null) ?? undefined
    return ok({ grant: { ...grant, altNames }, serialNumber })
  }

  #again(serialNumber: Uint8Array): Result<IssuedCertificate, EnrolmentFault> {
    const entry = this.#parts.register.certificate(serialNumber)
    const issuer = entry && this.#parts.issuers.byLabel(entry.issuer)
    if (entry === undefined || issuer === undefined) return err('token_unknown')
    const certificate = storedCertificate(entry.certificate)
    const chain = [entry.certificate, ...issuer.chain.slice(0, -1)]
    return ok({ issuer: issuer.label, certificate, chain })
  }
}

function idOf(hash: Uint8Array): string {
  return hexEncode(hash.subarray(0, idBytes))
}

function storedName(text: string): GeneralName {
  return readGeneralName(new DerReader(base64urlDecode(text) as Uint8Array))
}

/**
 * Returns the capabilities that the request asks for, by default all of the token's. Undefined if
 * it asks for more than the token grants.
 */
function askedBy(
  { extensions, subjectAltNames = [] }: CertificateRequest,
  { altNames = [], capabilities = 0 }: EnrolmentGrant,
): CapabilityMask | undefined {
  const isNamed = subjectAltNames.every((name) => altNames.some((one) => isSameName(one, name)))
  const extension = extensions.get(myelinOids().capabilities)
  const wanted = extension === undefined ? capabilities : decodeCapabilities(extension.value)
  const isWithin = wanted !== undefined && hasCapabilities(capabilities, wanted)
  return isNamed && isWithin ? wanted : undefined
}

/** For hosts, addresses, URIs and mail addresses. Tokens contain no other names. */
function isSameName(granted: GeneralName, wanted: GeneralName): boolean {
  if (granted.kind !== wanted.kind) return false
  return granted.kind === 'ip' && wanted.kind === 'ip'
    ? equalBytes(granted.value, wanted.value)
    : granted.value === wanted.value
}
