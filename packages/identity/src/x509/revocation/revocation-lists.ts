// The verifier's revocation lists: the newest for each issuer and scope, and what they say about a
// certificate (RFC 5280 §6.3).
//
// A list counts only with a valid signature of its issuer. It may arrive before the issuer's
// certificate, so lists of unknown issuers wait in a small separate queue, in which they cannot
// displace genuine ones.

import { equalBytes, err, hexEncode, ok, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { revocationListsMax, revocationListsPendingMax } from '../../limits.ts'
import type { AlgorithmPolicy } from '../certificate/algorithm-policy.ts'
import type { Certificate } from '../certificate/certificate.ts'
import { ExtensionReader } from '../certificate/extension.ts'
import type { Rulebook } from '../certificate/rulebook.ts'
import { checkSignature } from '../certificate/signature-check.ts'
import { clockSkewMs } from '../limits.ts'
import { allReasons, coveredReasons } from './issuing-point.ts'
import { checkList, type ListRuleFault } from './list-rules.ts'
import {
  decodeRevocationList,
  entryKey,
  type RevocationList,
  type RevocationListFault,
  type RevokedCertificate,
} from './revocation-list.ts'
import { revocationReasons } from './revocation-reason.ts'

/** Why a revocation list was not accepted. */
export type RevocationUpdateFault =
  | RevocationListFault
  | ListRuleFault
  /** It was not signed by the authority that it names. */
  | 'crl_signature'
  /** There already is a list with a higher number or a later date. */
  | 'crl_outdated'
  | 'crl_store_full'

/** The revocation status of a certificate, and how long it is current. */
export interface RevocationStatus {
  readonly status: 'good' | 'revoked' | 'unknown'
  readonly untilMs: number
  /** The certificate has expired, and a later list may have dropped its entry for that reason. */
  readonly mayBeDropped?: boolean
}

export interface RevocationQuery {
  readonly certificate: Certificate
  readonly nowMs: number
  /**
   * Returns the authorities with this name whose lists count for the certificate, the issuer itself
   * first.
   */
  readonly signers: (name: string) => Iterable<Certificate>
  /**
   * The status of a signer's own path (§6.3.3 f). If it is revoked, its lists are ignored. If it is
   * unknown, they can revoke a certificate, but cannot show that one is good.
   */
  readonly statusOfSigner: (signer: Certificate) => RevocationStatus
  readonly rules: ListRules
}

/** The requirements for signatures and form of lists. */
export interface ListRules {
  readonly algorithms: AlgorithmPolicy
  /** Undefined if any readable list is accepted. */
  readonly rulebook: Rulebook | undefined
}

interface Held {
  readonly list: RevocationList
  /** Digests of keys, and whether each has signed the list. */
  readonly signers: Map<string, boolean>
}

/** A revocation list and the certificate of the key that has signed it, both in DER. */
export interface SignedCrl {
  readonly list: Uint8Array
  readonly signer: Uint8Array
}

interface SignedList {
  readonly list: RevocationList
  readonly signer: RevocationStatus
}

const signersMax = 8

export class RevocationLists {
  /** By issuer, key and scope. */
  readonly #genuine = new Map<string, { readonly held: Held; readonly signer: Certificate }>()
  readonly #byIssuer = new Map<string, Set<Held>>()
  readonly #pending: Held[] = []
  readonly #kept: () => void
  #generation = 0

  /** `kept` is called for each list that becomes the newest genuine one, also during a query. */
  constructor(kept: () => void = () => {}) {
    this.#kept = kept
  }

  /** Rises with each new list. */
  get generation(): number {
    return this.#generation
  }

  /** The newest lists whose signature was verified. */
  get genuine(): SignedCrl[] {
    return Array.from(this.#genuine.values(), ({ held, signer }) => ({
      list: held.list.encoded,
      signer: signer.encoded,
    }))
  }

  /** Adds a list that was genuine in an earlier run. Returns false unless the signer has signed it. */
  restore(list: RevocationList, signer: Certificate, algorithms: AlgorithmPolicy): boolean {
    const held: Held = { list, signers: new Map() }
    return isSignedBy(held, signer, algorithms) && this.#keep(held, signer) !== 'crl_store_full'
  }

  /**
   * `known` are the known authorities with the name of the list's issuer. A list that breaks the
   * rules is returned as a fault, but the certificates in it count as revoked.
   */
  add(
    bytes: Uint8Array,
    known: (name: string) => readonly Certificate[],
    { algorithms, rulebook }: ListRules,
  ): Result<RevocationList, RevocationUpdateFault> {
    const decoded = decodeRevocationList(bytes)
    if (!decoded.ok) return decoded
    const ruleFault = checkList(decoded.value, rulebook)
    const taken = ruleFault === undefined ? decoded : err(ruleFault)
    // Regular downloads return the same list many times.
    const same = [...(this.#byIssuer.get(decoded.value.issuer.key) ?? []), ...this.#pending].find(
      ({ list }) => equalBytes(list.encoded, bytes),
    )
    if (same !== undefined) return ruleFault === undefined ? ok(same.list) : taken
    const held: Held = { list: decoded.value, signers: new Map() }
    const signers = known(held.list.issuer.key)
    const [signedBy] = signersOf(held, signers, algorithms)
    if (signedBy !== undefined) {
      const fault = this.#keep(held, signedBy)
      return fault === undefined ? taken : err(fault)
    }
    if (signers.some((signer) => isNamedIn(held.list, signer))) return err('crl_signature')
    if (this.#pending.length === revocationListsPendingMax) this.#pending.shift()
    this.#pending.push(held)
    this.#generation += 1
    return taken
  }

  statusOf(query: RevocationQuery): RevocationStatus {
    const { certificate, nowMs, rules } = query
    let covered = 0
    let mayBeDropped = false
    let untilMs = Number.POSITIVE_INFINITY
    const bases: SignedList[] = []
    const deltas: SignedList[] = []
    for (const held of this.#about(query))
      (held.list.deltaBase === undefined ? bases : deltas).push(held)
    for (const { list, signer } of bases) {
      const delta = deltas.find((other) => isDeltaOf(other.list, list))
      const mayLift =
        delta?.signer.status === 'good' && checkList(delta.list, rules.rulebook) === undefined
      const entry = entryOf(certificate, { base: list, delta: delta?.list, mayLift })
      // A revoked certificate stays revoked, even if the list is outdated or seems to come from the
      // future. The issuer has signed it, and a slow clock must not make the certificate valid
      // again.
      if (entry !== undefined) return { status: 'revoked', untilMs: Number.POSITIVE_INFINITY }
      if (nowMs >= certificate.notAfterMs + 1000 && !wouldName(list, certificate)) {
        mayBeDropped = true
        continue
      }
      if (list.thisUpdateMs > nowMs + clockSkewMs || nowMs >= list.nextUpdateMs + 1000) continue
      if (signer.status !== 'good' || checkList(list, rules.rulebook) !== undefined) continue
      covered |= coveredReasons(certificate, list.issuer, list.scope)
      untilMs = Math.min(untilMs, list.nextUpdateMs, signer.untilMs)
    }
    return covered === allReasons
      ? { status: 'good', untilMs }
      : { status: 'unknown', untilMs: nowMs, ...(mayBeDropped && { mayBeDropped }) }
  }

  /** Returns the lists that cover the certificate and were signed by an allowed authority. */
  *#about({ certificate, signers, statusOfSigner, rules }: RevocationQuery): Generator<SignedList> {
    const issuers = new Set([certificate.issuer.key])
    for (const { crlIssuer = [] } of certificate.crlDistributionPoints ?? [])
      for (const name of crlIssuer) if (name.kind === 'directory') issuers.add(name.value.key)
    for (const issuer of issuers) {
      const signedBy = (held: Held) => signersOf(held, signers(issuer), rules.algorithms)
      this.#admit(issuer, signedBy)
      for (const held of this.#byIssuer.get(issuer) ?? []) {
        const { list } = held
        if (coveredReasons(certificate, list.issuer, list.scope) === 0) continue
        // One key may have several certificates.
        for (const one of signedBy(held)) {
          const signer = statusOfSigner(one)
          if (signer.status !== 'revoked') yield { list, signer }
          if (signer.status === 'good') break
        }
      }
    }
  }

  /**
   * Adds waiting lists whose authority is now known. Lists that are older than the present ones are
   * dropped.
   */
  #admit(issuer: string, signedBy: (held: Held) => Iterable<Certificate>): void {
    for (const held of this.#pending.filter(({ list }) => list.issuer.key === issuer)) {
      const [signer] = signedBy(held)
      if (signer === undefined) continue
      this.#pending.splice(this.#pending.indexOf(held), 1)
      this.#keep(held, signer)
    }
  }

  #keep(held: Held, signer: Certificate): RevocationUpdateFault | undefined {
    const { list } = held
    // A list may name any key identifier, and a stolen key must not displace the lists of another.
    const key = `${hexEncode(sha256(signer.publicKey))}\n${slotOf(list)}`
    const before = this.#genuine.get(key)?.held
    if (before !== undefined && isOlder(list, before.list)) return 'crl_outdated'
    if (before === undefined && this.#genuine.size >= revocationListsMax) return 'crl_store_full'
    this.#generation += 1
    this.#genuine.set(key, { held, signer })
    const ofIssuer = this.#byIssuer.get(list.issuer.key) ?? new Set()
    if (before !== undefined) ofIssuer.delete(before)
    this.#byIssuer.set(list.issuer.key, ofIssuer.add(held))
    this.#kept()
    return undefined
  }
}

/** An entry may leave the lists after the end of its certificate (§3.3), unless they say that it stays. */
function wouldName(list: RevocationList, { notAfterMs }: Certificate): boolean {
  const reader = new ExtensionReader(list.extensions)
  const sinceMs = reader.read('expiredCertsOnCrl', (value) => value.time())
  return (
    Math.min(list.thisUpdateMs, (reader.isValid ? sinceMs : undefined) ?? Infinity) <= notAfterMs
  )
}

/** Lists of one key with the same slot replace each other. */
function slotOf({ issuer, authorityKeyId, scope, deltaBase }: RevocationList): string {
  const keyId = authorityKeyId?.keyId
  const name =
    scope &&
    JSON.stringify(scope, (_, value) => (value instanceof Uint8Array ? hexEncode(value) : value))
  const kind = deltaBase === undefined ? 'full' : 'delta'
  return [issuer.key, keyId && hexEncode(keyId), kind, name].join('\n')
}

function isOlder(list: RevocationList, before: RevocationList): boolean {
  return list.number !== undefined && before.number !== undefined && list.number !== before.number
    ? list.number < before.number
    : list.thisUpdateMs < before.thisUpdateMs
}

/**
 * §5.2.4: the base has at least the number to which the delta applies, and is older than the delta.
 */
function isDeltaOf(delta: RevocationList, base: RevocationList): boolean {
  const { deltaBase, number } = delta
  if (deltaBase === undefined || number === undefined || base.number === undefined) return false
  const isSameScope = slotOf({ ...delta, deltaBase: undefined }) === slotOf(base)
  return isSameScope && base.number >= deltaBase && base.number < number
}

interface ListPair {
  readonly base: RevocationList
  readonly delta: RevocationList | undefined
  /** Whether the delta can remove entries. */
  readonly mayLift: boolean
}

function entryOf(
  { issuer, serialNumber }: Certificate,
  { base, delta, mayLift }: ListPair,
): RevokedCertificate | undefined {
  const key = entryKey(base.issuer, issuer, serialNumber)
  const [before, after] = [base.entries.get(key), delta?.entries.get(key)]
  // A certificate hold that was lifted (§5.3.1).
  const isLifted = (entry: RevokedCertificate | undefined) =>
    entry?.reason === revocationReasons.removeFromCRL
  const entry = isLifted(after) && !mayLift ? before : (after ?? before)
  return isLifted(entry) ? undefined : entry
}

function* signersOf(
  held: Held,
  candidates: Iterable<Certificate>,
  algorithms: AlgorithmPolicy,
): Generator<Certificate> {
  for (const signer of candidates) if (isSignedBy(held, signer, algorithms)) yield signer
}

/**
 * Whether the list names this key as its signer. Without key identifiers, any key of the name is
 * possible.
 */
function isNamedIn({ authorityKeyId }: RevocationList, { subjectKeyId }: Certificate): boolean {
  const keyId = authorityKeyId?.keyId
  return keyId === undefined || subjectKeyId === undefined || equalBytes(keyId, subjectKeyId)
}

/** Hashing a large list takes long, so the result is kept. */
function isSignedBy(held: Held, signer: Certificate, algorithms: AlgorithmPolicy): boolean {
  // §6.3.3 f.
  if (signer.keyUsage?.includes('cRLSign') === false) return false
  const key = hexEncode(sha256(signer.publicKey))
  const known = held.signers.get(key)
  if (known !== undefined) return known
  const isSigned = checkSignature(held.list, signer, algorithms) === undefined
  if (held.signers.size < signersMax) held.signers.set(key, isSigned)
  return isSigned
}
