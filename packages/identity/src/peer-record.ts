// Peer records: what an agent says about itself, signed with its key. A record connects the static
// key for handshakes, certificates and post-quantum keys with the agent id. The encoding is
// big-endian:
//
//   version(1) · agent(32) · sequence(u64) · issuedMs(u64) · expiresMs(u64) · staticKey(32)
//   · nameLength(u8) · name · addressCount(u8) · {length(u16) · address} · keyCount(u8) · {algorithm(u8)
//   · length(u16) · key} · mesh pass, where there is one: length(u8, not 0) · pass
//   · signature(64) over "myelin peer record 1" ‖ all before
//
// A hybrid record has the version 2, and before that signature: ML-DSA-65 key(1,952) · its
// signature(3,309) over the same label and all before. It is valid only if both signatures are.
//
// Each record has exactly one encoding: a decoded record encodes to the same bytes.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  err,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { verifyEd25519, verifyEd25519Once, verifyMlDsa65 } from '@myelin/crypto'
import { type AgentId, agentIdOf, publicKeyOf } from './agent-id.ts'
import type { AgentKeys, AgentSigner, ProvidedAgentKeys } from './agent-key.ts'
import { IdentityError } from './errors.ts'
import type { SigningKey } from './keys/signing-key.ts'
import {
  addressBytesMax,
  nameBytesMax,
  passBytesMax,
  recordAddressesMax,
  recordBytesMax,
  recordKeyBytesMax,
  recordKeysMax,
  recordLifetimeMs,
  verifiedRecordsMax,
} from './limits.ts'
import {
  bodyBytesOf,
  hybridKeyBytes,
  hybridSignatureBytes,
  hybridVersion,
  type RecordKey,
  readKeys,
  readPass,
  recordKeyAlgorithms,
  signatureBytes,
  viewedFields,
} from './record-tail.ts'
import { VerifiedRecords } from './verified-records.ts'

export { type RecordKey, type RecordKeyAlgorithm, recordKeyAlgorithms } from './record-tail.ts'

const recordVersion = 1
const domain = utf8Encode('myelin peer record 1')
const verified = new VerifiedRecords(verifiedRecordsMax)

/** A decoded and verified peer record. */
export interface PeerRecord {
  readonly agent: AgentId
  /** A later record of the same agent has a higher number. */
  readonly sequence: number
  /** When the record was signed, as Unix time in ms. */
  readonly issuedMs: number
  /** When it expires, as Unix time in ms. */
  readonly expiresMs: number
  /** The X25519 public key for handshakes, 32 bytes. */
  readonly staticKey: Uint8Array
  /** The name that the agent gives itself. It proves nothing. */
  readonly name: string
  /** Multiaddrs at which the agent can be reached. */
  readonly addresses: readonly string[]
  readonly keys: readonly RecordKey[]
  /** Proves to other members of a mesh that the agent belongs to it. */
  readonly pass: Uint8Array | undefined
  /**
   * The ML-DSA-65 key that has signed a hybrid record, too. This proves nothing unless you know that
   * key from an earlier record.
   */
  readonly hybridKey?: Uint8Array
  /** The whole record with its signature, as it is sent. */
  readonly encoded: Uint8Array
}

/** Why a peer record is not valid. */
export type PeerRecordFault =
  | 'record_truncated'
  | 'record_version'
  | 'record_bounds'
  | 'record_signature'
  | 'record_expired'
  | 'record_not_yet_valid'

/** The content of a new peer record. */
export interface PeerRecordFields {
  /** The number of the record. Each later record needs a higher one. */
  readonly sequence: number
  /** The time of signing, as Unix time in ms. */
  readonly nowMs: number
  /** How long the record is valid, in ms. The default is 30 days. */
  readonly lifetimeMs?: number
  /** The agent's static X25519 key. */
  readonly staticKey: Uint8Array
  readonly name?: string
  readonly addresses?: readonly string[]
  readonly keys?: readonly RecordKey[]
  readonly pass?: Uint8Array | undefined
}

/** Creates and signs a record. Throws `IDENTITY_RECORD` if a field is too long. */
export function createPeerRecord(signer: AgentSigner, fields: PeerRecordFields): PeerRecord {
  const record = recordOf(signer.agent, fields)
  const body = encodeBody(record)
  return { ...record, encoded: concatBytes(body, signer.sign(concatBytes(domain, body))) }
}

/**
 * Does the same with a key in a key provider. With `hybridSigner`, an ML-DSA-65 key, the record is
 * signed by both. Also throws the errors of the provider, and `IDENTITY_KEY` if its signature is
 * wrong.
 */
export async function signPeerRecord(
  signer: AgentKeys | ProvidedAgentKeys,
  fields: PeerRecordFields,
  hybridSigner?: SigningKey,
): Promise<PeerRecord> {
  const plain = recordOf(signer.agent, fields)
  const { body, ...hybrid } =
    hybridSigner === undefined ? { body: encodeBody(plain) } : await signHybrid(plain, hybridSigner)
  const record = { ...plain, ...hybrid }
  const signed = concatBytes(domain, body)
  const signature = await signer.sign(signed)
  if (!verifyEd25519(signer.publicKey, signed, signature)) {
    const message =
      "the key provider returned a wrong signature; check the agent's key in the provider"
    throw new IdentityError('IDENTITY_KEY', message, { kind: 'fatal' })
  }
  return { ...record, encoded: concatBytes(body, signature) }
}

/** Returns all that the Ed25519 key has to sign. */
async function signHybrid(record: RecordBody, signer: SigningKey) {
  check(signer.algorithm === 'ml-dsa-65', 'the second key must be one of ML-DSA-65')
  // The key is the end of its SubjectPublicKeyInfo (RFC 9881 §4).
  const hybridKey = signer.publicKey.slice(-hybridKeyBytes)
  const signed = concatBytes(encodeBody(record, hybridVersion), hybridKey)
  const body = concatBytes(signed, await signer.sign(concatBytes(domain, signed)))
  check(body.length + signatureBytes <= recordBytesMax, 'it has too many addresses and keys')
  return { body, hybridKey }
}

function recordOf(agent: AgentId, fields: PeerRecordFields): RecordBody {
  const issuedMs = Math.floor(fields.nowMs)
  return {
    agent,
    sequence: fields.sequence,
    issuedMs,
    expiresMs: issuedMs + (fields.lifetimeMs ?? recordLifetimeMs),
    staticKey: fields.staticKey,
    name: fields.name ?? '',
    addresses: fields.addresses ?? [],
    keys: fields.keys ?? [],
    pass: fields.pass,
  }
}

/** Decodes a record and verifies its signature. Check the time with `checkPeerRecordTime`. */
export function decodePeerRecord(bytes: Uint8Array): Result<PeerRecord, PeerRecordFault> {
  if (bytes.length > recordBytesMax) return err('record_bounds')
  const isHybrid = bytes[0] === hybridVersion
  const keyAt = bodyBytesOf(bytes)
  if (keyAt < 1) return err('record_truncated')
  const body = bytes.subarray(0, bytes.length - signatureBytes)
  const encoded = new Uint8Array(bytes)
  const hybridKey = isHybrid ? encoded.slice(keyAt, keyAt + hybridKeyBytes) : undefined
  const fields = decodeBody(new ByteReader(encoded.subarray(0, keyAt)))
  if (!fields.ok) return fields
  const isGenuine = verified.check(bytes, () => {
    const signature = bytes.subarray(body.length)
    const signed = concatBytes(domain, body)
    const at = -hybridSignatureBytes
    return (
      verifyEd25519Once(publicKeyOf(fields.value.agent), signed, signature) &&
      (hybridKey === undefined ||
        verifyMlDsa65(hybridKey, signed.subarray(0, at), signed.subarray(at)))
    )
  })
  if (!isGenuine) return err('record_signature')
  const { agent, sequence, issuedMs, expiresMs, staticKey, name, addresses } = fields.value
  const record = { agent, sequence, issuedMs, expiresMs, staticKey, name, addresses, encoded }
  if (hybridKey !== undefined) Object.assign(record, { hybridKey })
  return ok(Object.defineProperties(record, viewedFields) as PeerRecord)
}

/**
 * Returns undefined if the record is valid at `nowMs`. `skewMs` is the tolerated clock difference
 * before its start.
 */
export function checkPeerRecordTime(
  record: PeerRecord,
  nowMs: number,
  skewMs: number,
): PeerRecordFault | undefined {
  if (nowMs >= record.expiresMs) return 'record_expired'
  if (record.issuedMs > nowMs + skewMs) return 'record_not_yet_valid'
  return undefined
}

type RecordBody = Omit<PeerRecord, 'encoded'>

function encodeBody(record: RecordBody, version = recordVersion): Uint8Array {
  const name = utf8Encode(record.name)
  const addresses = record.addresses.map(utf8Encode)
  const numbers = [record.sequence, record.issuedMs, record.expiresMs]
  check(numbers.every(isWhole), 'sequence and times must be whole numbers that are not negative')
  check(record.staticKey.length === 32, 'the static key must have 32 bytes')
  check(name.length <= nameBytesMax, `a name can have at most ${nameBytesMax} bytes`)
  check(
    addresses.length <= recordAddressesMax,
    `a record can have at most ${recordAddressesMax} addresses`,
  )
  check(
    addresses.every((address) => address.length <= addressBytesMax),
    `an address can have at most ${addressBytesMax} bytes`,
  )
  check(
    record.keys.length <= recordKeysMax,
    `a record can have at most ${recordKeysMax} further keys`,
  )
  check(
    record.keys.every((key) => key.publicKey.length <= recordKeyBytesMax),
    'a further key is too long',
  )
  const { pass } = record
  check(
    pass === undefined || (pass.length > 0 && pass.length <= passBytesMax),
    `a mesh pass must have 1 to ${passBytesMax} bytes`,
  )
  const writer = new ByteWriter(256, recordBytesMax)
  writer.u8(version).put(publicKeyOf(record.agent)).u53(record.sequence)
  writer.u53(record.issuedMs).u53(record.expiresMs).put(record.staticKey)
  writer.u8(name.length).put(name)
  writer.u8(addresses.length)
  for (const address of addresses) writer.bytes16(address)
  writer.u8(record.keys.length)
  for (const key of record.keys)
    writer.u8(recordKeyAlgorithms[key.algorithm]).bytes16(key.publicKey)
  if (pass !== undefined) writer.u8(pass.length).put(pass)
  return writer.finish()
}

function decodeBody(reader: ByteReader): Result<RecordBody, PeerRecordFault> {
  const version = reader.u8()
  if (version !== recordVersion && version !== hybridVersion) return err('record_version')
  const publicKey = reader.take(32)
  const sequence = reader.u53()
  const issuedMs = reader.u53()
  const expiresMs = reader.u53()
  const staticKey = reader.take(32).slice()
  const nameLength = reader.u8()
  if (nameLength > nameBytesMax) return err('record_bounds')
  const name = utf8Decode(reader.take(nameLength))
  const addresses = readAddresses(reader)
  const keys = readKeys(reader)
  if (name === undefined || addresses === undefined || keys === undefined)
    return err('record_bounds')
  const pass = readPass(reader)
  if (!reader.isComplete || pass?.length === 0) return err('record_truncated')
  return ok({
    agent: agentIdOf(publicKey),
    sequence,
    issuedMs,
    expiresMs,
    staticKey,
    name,
    // An array that has grown has room for 17 items, and a record is kept for long.
    addresses: addresses.slice(),
    keys,
    pass,
  })
}

function readAddresses(reader: ByteReader): string[] | undefined {
  const count = reader.u8()
  if (count > recordAddressesMax) return undefined
  const addresses: string[] = []
  for (let i = 0; i < count; i += 1) {
    const address = utf8Decode(reader.bytes16(addressBytesMax))
    if (address === undefined) return undefined
    addresses.push(address)
  }
  return addresses
}

function isWhole(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}

function check(condition: boolean, message: string): void {
  if (!condition) throw new IdentityError('IDENTITY_RECORD', message, { kind: 'usage' })
}
