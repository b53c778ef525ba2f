// The encoding of mail: a batch goes from one agent to another. All numbers are big-endian.
//
//   batch  version(u8) ‖ from(32) ‖ to(32) ‖ epoch(8) ‖ floors(4 × u64) ‖ count(u16) ‖ mails
//   mail   flags(u8) ‖ sequence(u64) ‖ id(16) ‖ created(u64) ‖ expires(u64) ‖ type(u8 n, n) ‖ payload(u32 n, n)
//   flags  bits 0–1 priority, 2–4 the wanted receipt, 5 keyed
//
// The same bytes travel in sessions and, encrypted, through other agents.
//
// A lifetime of exactly one day means that the mail does not expire: up to 0.4.0, agents wrote it for
// mail whose sender had set no time. A day that a sender sets is written as one millisecond less.

import { ByteReader, equalBytes, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { isMessageTypeName } from '@myelin/wire'
import { mailBatchMessagesMax, mailNeverMs, mailPayloadBytesMax } from './limits.ts'
import {
  type Mail,
  type MailBatch,
  mailPriorities,
  receiptLevels,
  type WantedReceipt,
} from './ports.ts'

const version = 1
const agentBytes = 32
/** Length of a mail's id. */
export const mailIdBytes = 16
/** Length of the id of a sender's store. */
export const mailEpochBytes = 8
/** Size of a batch without its mails. */
export const batchHeadBytes = 1 + 2 * agentBytes + mailEpochBytes + 8 * mailPriorities.length + 2
const mailHeadBytes = 1 + 8 + mailIdBytes + 8 + 8 + 1 + 4
const keyedFlag = 0x20
const dayMs = 86_400_000

/** Why a batch of mail could not be decoded. */
export type MailFault =
  | 'mail_truncated'
  | 'mail_version_unknown'
  | 'mail_count_invalid'
  | 'mail_flags_unknown'
  | 'mail_number_invalid'
  | 'mail_type_invalid'
  | 'mail_payload_oversize'
  | 'mail_trailing_bytes'

/** What a mail adds to a batch, without its payload and type. */
export const mailOverheadBytes = mailHeadBytes

/** Size of a mail in a batch. */
export function mailBytesOf({ type, payload }: Pick<Mail, 'type' | 'payload'>): number {
  return mailHeadBytes + typeBytes(type).length + payload.length
}

/** Encodes a batch. */
export function encodeMailBatch({ from, to, epoch, floors, mails }: MailBatch): Uint8Array {
  let length = batchHeadBytes
  for (const mail of mails) length += mailBytesOf(mail)
  const bytes = new Uint8Array(length)
  const view = new DataView(bytes.buffer)
  bytes[0] = version
  bytes.set(keyOfParty(from), 1)
  bytes.set(keyOfParty(to), 1 + agentBytes)
  bytes.set(epoch, 1 + 2 * agentBytes)
  let at = 1 + 2 * agentBytes + mailEpochBytes
  for (const floor of floors) at = putNumber(view, at, floor)
  view.setUint16(at, mails.length)
  at += 2
  for (const mail of mails) at = putMail(bytes, view, at, mail)
  return bytes
}

/** Encodes a single mail, as stores keep it. */
export function encodeMail(mail: Mail): Uint8Array {
  const length = mailBytesOf(mail)
  const start = reserve(length)
  putMail(slab, slabView, start, mail)
  return slab.subarray(start, start + length)
}

/**
 * Many small mails share one buffer, because allocating one for each would cost more than writing
 * it.
 */
const slabBytes = 64 * 1024
let slab = new Uint8Array(0)
let slabView = new DataView(slab.buffer)
let slabUsed = 0

function reserve(length: number): number {
  if (slabUsed + length > slab.length) {
    slab = new Uint8Array(Math.max(slabBytes, length))
    slabView = new DataView(slab.buffer)
    slabUsed = 0
  }
  slabUsed += length
  return slabUsed - length
}

/** Writes a mail and returns the offset at which it ends. */
export function putMail(bytes: Uint8Array, view: DataView, start: number, mail: Mail): number {
  const type = typeBytes(mail.type)
  const { id, priority, sequence, createdMs, expiresMs, receipt, isKeyed, payload } = mail
  bytes[start] =
    mailPriorities.indexOf(priority) |
    (receiptLevels.indexOf(receipt) << 2) |
    (isKeyed ? keyedFlag : 0)
  let at = putNumber(view, start + 1, sequence)
  bytes.set(id, at)
  at = putNumber(view, at + mailIdBytes, createdMs)
  const isDay = Math.floor(expiresMs) - Math.floor(createdMs) === dayMs
  at = putNumber(view, at, isDay ? expiresMs - 1 : expiresMs)
  bytes[at] = type.length
  bytes.set(type, at + 1)
  at += 1 + type.length
  view.setUint32(at, payload.length)
  bytes.set(payload, at + 4)
  return at + 4 + payload.length
}

/** Decodes a single mail. The payload and id are views of `bytes`. */
export function decodeMail(bytes: Uint8Array): Result<Mail, MailFault> {
  const reader = new ByteReader(bytes)
  const mail = readMail(reader)
  return mail.ok && reader.remaining > 0 ? err('mail_trailing_bytes') : mail
}

/** Decodes a batch. Payloads and ids are views of `bytes`. */
export function decodeMailBatch(bytes: Uint8Array): Result<MailBatch, MailFault> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return err('mail_version_unknown')
  const from = reader.take(agentBytes)
  const to = reader.take(agentBytes)
  const epoch = reader.take(mailEpochBytes)
  const floors = mailPriorities.map(() => reader.u53())
  const count = reader.u16()
  if (!reader.isValid) return err('mail_truncated')
  if (count > mailBatchMessagesMax) return err('mail_count_invalid')
  const mails: Mail[] = []
  for (let i = 0; i < count; i += 1) {
    const mail = readMail(reader)
    if (!mail.ok) return mail
    mails.push(mail.value)
  }
  if (reader.remaining > 0) return err('mail_trailing_bytes')
  return ok({ from: partyOfKey(from), to: partyOfKey(to), epoch, floors, mails })
}

export function readMail(reader: ByteReader): Result<Mail, MailFault> {
  const flags = reader.u8()
  const sequence = reader.u53()
  const id = reader.take(mailIdBytes)
  const createdMs = reader.u53()
  const expiresMs = decodeExpiry(createdMs, reader.u53())
  const name = reader.take(reader.u8())
  const length = reader.u32()
  if (reader.isValid && length > mailPayloadBytesMax) return err('mail_payload_oversize')
  const payload = reader.take(length)
  if (!reader.isValid) return err('mail_truncated')
  const receipt = receiptLevels[(flags >> 2) & 7]
  if (flags >= 2 * keyedFlag || receipt === undefined || receipt === 'failed')
    return err('mail_flags_unknown')
  if (sequence === 0) return err('mail_number_invalid')
  const type = typeOf(name)
  if (type === undefined) return err('mail_type_invalid')
  return ok({
    id,
    type,
    priority: mailPriorities[flags & 3] as Mail['priority'],
    sequence,
    createdMs,
    expiresMs,
    receipt: receipt as WantedReceipt,
    isKeyed: (flags & keyedFlag) !== 0,
    payload,
  })
}

function decodeExpiry(createdMs: number, writtenMs: number): number {
  const lifetimeMs = writtenMs - createdMs
  if (lifetimeMs === dayMs) return mailNeverMs
  return lifetimeMs === dayMs - 1 ? writtenMs + 1 : writtenMs
}

/** Types repeat from mail to mail, so the last one is remembered. */
let lastType = { name: 'data', bytes: utf8Encode('data') }

function typeBytes(name: string): Uint8Array {
  if (lastType.name !== name) lastType = { name, bytes: utf8Encode(name) }
  return lastType.bytes
}

function typeOf(bytes: Uint8Array): string | undefined {
  if (bytes.length === 0) return ''
  if (equalBytes(lastType.bytes, bytes)) return lastType.name
  const name = utf8Decode(bytes)
  if (name === undefined || !isMessageTypeName(name)) return undefined
  lastType = { name, bytes: bytes.slice() }
  return name
}

interface Party {
  readonly agent: AgentId
  readonly key: Uint8Array
}

/** A batch and its receipts name the same two agents ten times, so the last few are remembered. */
const parties: Party[] = []
const partiesMax = 8

/** Does what `publicKeyOf` does. Do not write to the result. */
export function keyOfParty(agent: AgentId): Uint8Array {
  for (const party of parties) if (party.agent === agent) return party.key
  return remember({ agent, key: publicKeyOf(agent) }).key
}

/** Does what `agentIdOf` does. */
export function partyOfKey(key: Uint8Array): AgentId {
  for (const party of parties) if (equalBytes(party.key, key)) return party.agent
  return remember({ agent: agentIdOf(key), key: new Uint8Array(key) }).agent
}

function remember(party: Party): Party {
  if (parties.unshift(party) > partiesMax) parties.pop()
  return party
}

/** Writes a safe integer as u64 without a BigInt. */
export function putNumber(view: DataView, at: number, value: number): number {
  view.setUint32(at, Math.floor(value / 2 ** 32))
  view.setUint32(at + 4, value % 2 ** 32)
  return at + 8
}
