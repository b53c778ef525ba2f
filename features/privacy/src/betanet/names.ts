// Names of Betanet 1.1 (§8): those that prove themselves, and aliases, which count once two of three chains have
// them for good. The text does not say what the signature of an alias covers; here it is the record without it.

import {
  ByteWriter,
  base64Decode,
  base64Encode,
  hexDecode,
  hexEncode,
  utf8Encode,
} from '@myelin/base'
import { type Ed25519KeyPair, sha256, verifyEd25519 } from '@myelin/crypto'
import { type CborValue, decodeCbor } from '@myelin/wire/cbor'

export interface Alias {
  readonly publicKey: Uint8Array
  readonly sequence: bigint
  /** Since 1970. */
  readonly expiresSeconds: number
}

/** What the chains say of one record. */
export interface Finality {
  readonly handshake?: { readonly confirmations: number; readonly ageMs: number }
  readonly isFinalOnFilecoin?: boolean
  readonly isFinalOnRavenNames?: boolean
}

export interface AliasEvidence {
  readonly finality: Finality
  /** The highest sequence number that you have accepted for the name. */
  readonly knownSequence?: bigint | undefined
  /** For when the chains stand still. */
  readonly emergency?: {
    /** How long no record has been final on two chains. */
    readonly stalledMs: number
    /** The quorum certificate in CBOR. */
    readonly certificate: Uint8Array
    readonly epoch: number
    /** The weight of each voter of that epoch, by its key in hexadecimal. */
    readonly weights: ReadonlyMap<string, number>
  }
  readonly nowMs: number
}

export type AliasFault =
  | 'alias_malformed'
  | 'alias_signature'
  | 'alias_expired'
  | 'alias_old'
  | 'alias_not_final'

const form = /^betanet1 pk=([0-9a-f]{64}) seq=(0|[1-9]\d{0,19}) sig=(\S{88}) exp=(0|[1-9]\d{0,11})$/
const hourMs = 3_600_000
const stalledMsMin = 14 * 24 * hourMs
const quorum = 0.67

export function serviceUrl(publicKey: Uint8Array, path = ''): string {
  return `betanet://${hexEncode(sha256(publicKey))}${path}`
}

export function encodeAlias(key: Ed25519KeyPair, fields: Omit<Alias, 'publicKey'>): string {
  const unsigned = `betanet1 pk=${hexEncode(key.publicKey)} seq=${fields.sequence} exp=${fields.expiresSeconds}`
  return unsigned.replace(' exp=', ` sig=${base64Encode(key.sign(utf8Encode(unsigned)))} exp=`)
}

export function judgeAlias(record: string, evidence: AliasEvidence): Alias | AliasFault {
  const [, key = '', sequence = '', signed = '', expires] = form.exec(record) ?? []
  const [publicKey, signature] = [hexDecode(key), base64Decode(signed)]
  if (publicKey === undefined || signature?.length !== 64 || BigInt(sequence) >= 2n ** 64n)
    return 'alias_malformed'
  const alias = { publicKey, sequence: BigInt(sequence), expiresSeconds: Number(expires) }
  if (!verifyEd25519(publicKey, utf8Encode(record.replace(/ sig=\S+/, '')), signature))
    return 'alias_signature'
  if (alias.expiresSeconds * 1000 <= evidence.nowMs) return 'alias_expired'
  if (alias.sequence <= (evidence.knownSequence ?? -1n)) return 'alias_old'
  return isFinal(evidence.finality) || isAdvanced(record, evidence) ? alias : 'alias_not_final'
}

/** What a voter signs for an emergency advance: "bn-aa1" · SHA-256 of the record · epoch(u64). */
export function advanceMessage(record: string, epoch: number): Uint8Array {
  return new ByteWriter(48)
    .put(utf8Encode('bn-aa1'))
    .put(sha256(utf8Encode(record)))
    .u64(BigInt(epoch))
    .finish()
}

function isFinal({ handshake, isFinalOnFilecoin, isFinalOnRavenNames }: Finality): boolean {
  const isOnHandshake =
    handshake !== undefined && handshake.confirmations >= 12 && handshake.ageMs >= hourMs
  return [isOnHandshake, isFinalOnFilecoin, isFinalOnRavenNames].filter(Boolean).length >= 2
}

/** The weights, hash and epoch that a certificate names are claims. Only those that you know count. */
function isAdvanced(record: string, { emergency }: AliasEvidence): boolean {
  if (emergency === undefined || emergency.stalledMs < stalledMsMin) return false
  const { certificate, epoch, weights } = emergency
  const decoded = decodeCbor(certificate)
  const fields: ReadonlyMap<CborValue, CborValue> =
    decoded.ok && decoded.value instanceof Map ? decoded.value : new Map()
  const [signers, signatures] = [fields.get('signers'), fields.get('sigs')]
  if (!Array.isArray(signers) || !Array.isArray(signatures) || signers.length > weights.size)
    return false
  const message = advanceMessage(record, epoch)
  const proven = new Set<string>()
  for (const [at, signer] of signers.entries()) {
    const signature: unknown = signatures[at]
    if (!(signer instanceof Uint8Array && signature instanceof Uint8Array)) return false
    if (weights.has(hexEncode(signer)) && verifyEd25519(signer, message, signature))
      proven.add(hexEncode(signer))
  }
  const sum = (voters: Iterable<string>) =>
    [...voters].reduce((all, one) => all + (weights.get(one) ?? 0), 0)
  return proven.size > 0 && sum(proven) / sum(weights.keys()) >= quorum
}
