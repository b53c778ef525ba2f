// Encrypted mail for an agent that is away. The agents that carry or keep it only see its sender,
// its recipient, its expiry and its approximate length. It is a signed envelope of the type
// `sealed-mail` with this payload:
//
//   version(u8 = 1) · expires(u64 ms) · mail key(8) · HPKE (crypto/public-keys/hpke.ts) of
//     typeLength(u8) · type · payloadLength(u32) · payload · zeros
//   info = "myelin sealed mail v1" ‖ from(32) ‖ to(32)      ad = id(16) ‖ created(u64) ‖ version … mail key
//
// The longest lifetime, 30 days, means that the mail does not expire. Agents up to 0.4.0 refuse a
// longer one, and keep such mail for those 30 days.
//
// Why it is secure: HPKE in base mode hides the content from everyone without the mail key (IND-CCA2,
// as long as X25519 or ML-KEM-768 is secure). The signature covers the encrypted bytes and the
// addresses, so they cannot be changed or forged. The sender is a part of `info`, so an attacker
// cannot take the encrypted bytes out of an envelope and sign them as its own. The zeros round the
// length up to one of few (Padmé: at most 12 % more), so that it does not reveal the type.
//
// What it does not do: captured mail can be delivered again, so recipients have to recognise it by
// its id or number. An attacker who has the recipient's mail keys can read mail that was encrypted
// to them; mail-keys.ts says how long they exist.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  equalBytes,
  err,
  ok,
  packetPayloadBytesMax,
  type Random,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { hpkeOverheadBytes, openHpke, sealHpke } from '@myelin/crypto'
import { type EnvelopeFault, envelopePayloadBytesMax, isMessageTypeName } from '@myelin/wire'
import { publicKeyOf } from '../agent-id.ts'
import {
  mailNeverMs,
  sealedMailEarlyMsMax,
  sealedMailLifetimeMsMax,
  sealedMailSkewMs,
} from '../limits.ts'
import type { PeerRecord } from '../peer-record.ts'
import { type MailKeys, mailKeyId, mailKeyIdBytes, mailKeyOf } from './mail-keys.ts'
import { type EnvelopeSigner, openEnvelope, signEnvelope } from './signed-envelope.ts'

/** The name that takes the place of the message type in the envelope. */
export const sealedMailTypeName = 'sealed-mail'
const version = 1
const prefixBytes = 1 + 8 + mailKeyIdBytes
const infoPrefix = utf8Encode('myelin sealed mail v1')
/**
 * The difference between the sizes of encrypted mail and its payload in bytes, without the padding
 * of up to an eighth.
 */
export const sealedMailOverheadBytesMax = 512 + prefixBytes + hpkeOverheadBytes + 5 + 64

/** Returns an upper bound for the size of encrypted mail with a payload of this size. */
export function sealedMailBytesMax(payloadBytes: number): number {
  const bytes = paddedLength(payloadBytes) + sealedMailOverheadBytesMax
  return Math.min(bytes, packetPayloadBytesMax)
}

/** The readable part of encrypted mail. */
export interface SealedMailHead {
  /** 16 bytes that the sender has chosen. */
  readonly id: Uint8Array
  /** Ed25519 public keys, 32 bytes. */
  readonly from: Uint8Array
  readonly to: Uint8Array
  /** Unix time in ms, by the sender's clock. */
  readonly createdMs: number
  readonly expiresMs: number
}

/** A decrypted mail. */
export interface SealedMail extends SealedMailHead {
  readonly type: string
  readonly payload: Uint8Array
}

/** Why encrypted mail is not valid. */
export type SealedMailFault =
  | EnvelopeFault
  /** It is an envelope of another type. */
  | 'mail_not_sealed'
  | 'mail_version'
  | 'mail_expired'
  | 'mail_not_yet_valid'
  /** Its lifetime is longer than the maximum for mail. */
  | 'mail_lifetime'
  | 'mail_for_another'
  /** Its key does not belong to this agent, or has expired and was deleted. */
  | 'mail_key_unknown'
  /** It was not encrypted by its sender for this agent. */
  | 'mail_seal'
  | 'mail_content'

export interface SealMailOptions {
  readonly signer: EnvelopeSigner
  /** The peer record of the recipient. */
  readonly record: PeerRecord
  readonly random: Random
}

/**
 * Encrypts and signs mail. If it expires, then at the latest with the recipient's record. Returns undefined
 * if the record has no valid mail key. Throws `WIRE_ENVELOPE_FIELD` for a type, id or length that
 * an envelope cannot have, and the errors of the signer.
 */
export async function sealMail(
  mail: Omit<SealedMail, 'from' | 'to'>,
  { signer, record, random }: SealMailOptions,
): Promise<Uint8Array | undefined> {
  const publicKey = mailKeyOf(record)
  if (publicKey === undefined) return undefined
  const lastMs = mail.createdMs + sealedMailLifetimeMsMax
  const expiresMs =
    mail.expiresMs >= mailNeverMs ? lastMs : Math.min(mail.expiresMs, record.expiresMs, lastMs - 1)
  const prefix = new ByteWriter(prefixBytes)
    .u8(version)
    .u53(expiresMs)
    .put(mailKeyId(publicKey))
    .finish()
  const head = { ...mail, expiresMs, from: signer.publicKey, to: publicKeyOf(record.agent) }
  const sealed = sealHpke(publicKey, encodeContent(mail), { ...contextOf(head, prefix), random })
  if (sealed === undefined) return undefined
  const { id, createdMs: timestampMs, from, to } = head
  const payload = concatBytes(prefix, sealed)
  const message = { version: 1, id, from, to, type: sealedMailTypeName, timestampMs, payload }
  return await signEnvelope(message, signer)
}

/** Checks what a third party can check: form, signature and time. */
export function inspectSealedMail(
  bytes: Uint8Array,
  nowMs: number,
): Result<SealedMailHead, SealedMailFault> {
  const parts = openParts(bytes, nowMs, sealedMailSkewMs)
  return parts.ok ? ok(parts.value.head) : parts
}

export interface OpenMailOptions {
  /** This agent's Ed25519 public key. */
  readonly self: Uint8Array
  readonly keys: Pick<MailKeys, 'find'>
  readonly nowMs: number
}

/**
 * Decrypts mail for this agent and verifies its sender. The caller checks whether the sender may
 * send this type.
 */
export function openSealedMail(
  bytes: Uint8Array,
  { self, keys, nowMs }: OpenMailOptions,
): Result<SealedMail, SealedMailFault> {
  const parts = openParts(bytes, nowMs, sealedMailEarlyMsMax)
  if (!parts.ok) return parts
  const { head, prefix, sealed } = parts.value
  if (!equalBytes(head.to, self)) return err('mail_for_another')
  const key = keys.find(prefix.subarray(prefixBytes - mailKeyIdBytes))
  if (key === undefined) return err('mail_key_unknown')
  const content = openHpke(key, sealed, contextOf(head, prefix))
  if (content === undefined) return err('mail_seal')
  const decoded = decodeContent(content)
  return decoded === undefined ? err('mail_content') : ok({ ...head, ...decoded })
}

interface Parts {
  readonly head: SealedMailHead
  readonly prefix: Uint8Array
  readonly sealed: Uint8Array
}

function openParts(
  bytes: Uint8Array,
  nowMs: number,
  earlyMsMax: number,
): Result<Parts, SealedMailFault> {
  const envelope = openEnvelope(bytes)
  if (!envelope.ok) return envelope
  const { id, from, to, type, timestampMs: createdMs, payload } = envelope.value
  if (type !== sealedMailTypeName) return err('mail_not_sealed')
  const reader = new ByteReader(payload)
  if (reader.u8() !== version) return err('mail_version')
  const writtenMs = reader.u53()
  const expiresMs = writtenMs - createdMs === sealedMailLifetimeMsMax ? mailNeverMs : writtenMs
  if (!reader.isValid || payload.length < prefixBytes + hpkeOverheadBytes) return err('mail_seal')
  if (expiresMs <= nowMs) return err('mail_expired')
  if (createdMs > nowMs + earlyMsMax) return err('mail_not_yet_valid')
  if (writtenMs - createdMs > sealedMailLifetimeMsMax) return err('mail_lifetime')
  const prefix = payload.subarray(0, prefixBytes)
  const head = { id, from, to, createdMs, expiresMs }
  return ok({ head, prefix, sealed: payload.subarray(prefixBytes) })
}

function contextOf(
  { id, from, to, createdMs }: SealedMailHead,
  prefix: Uint8Array,
): { info: Uint8Array; ad: Uint8Array } {
  const ad = new ByteWriter(64).put(id).u53(createdMs).put(prefix).finish()
  return { info: concatBytes(infoPrefix, from, to), ad }
}

function encodeContent({ type, payload }: Pick<SealedMail, 'type' | 'payload'>): Uint8Array {
  const name = utf8Encode(type)
  const length = 1 + name.length + 4 + payload.length
  const padded = Math.min(
    paddedLength(length),
    envelopePayloadBytesMax - prefixBytes - hpkeOverheadBytes,
  )
  const bytes = new Uint8Array(Math.max(length, padded))
  bytes[0] = name.length
  bytes.set(name, 1)
  new DataView(bytes.buffer).setUint32(1 + name.length, payload.length)
  bytes.set(payload, 5 + name.length)
  return bytes
}

function decodeContent(bytes: Uint8Array): Pick<SealedMail, 'type' | 'payload'> | undefined {
  const reader = new ByteReader(bytes)
  const type = String.fromCharCode(...reader.take(reader.u8()))
  const payload = reader.bytes32(bytes.length)
  if (!reader.isValid || !isMessageTypeName(type)) return undefined
  return { type, payload }
}

/**
 * Padmé (Nikitin and others, PETS 2019): a length keeps as many leading bits as its logarithm has.
 */
function paddedLength(length: number): number {
  const exponent = Math.floor(Math.log2(Math.max(length, 64)))
  const mask = 2 ** (exponent - Math.floor(Math.log2(exponent)) - 1) - 1
  return Math.ceil(Math.max(length, 64) / (mask + 1)) * (mask + 1)
}
