// The descriptor of a dark domain: where it can be called. Other agents keep it. They can check that the
// owner of the key of the day has signed it, but only those who know the name of the domain can read it,
// and only with a key of their own if the domain wants that.
//
//   descriptor = version(1) · key of the day(32) · day(u32) · made, in ms(8) · salt(16) · bytes16 · signature(64)
//   bytes16    = sealed for all who know the name: callers(u16) · callers · (id(8) · sealed key(48)) · body
//   body       = work(1) · X-Wing key(1216) · points(1) · points · (agent(32) · key(32))
//
// With callers, the body is sealed with a key that is sealed for each of them.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  err,
  ok,
  type Random,
  type Result,
} from '@myelin/base'
import { chacha20Poly1305, verifyEd25519, xWingPublicBytes } from '@myelin/crypto'
import { blake3DeriveKey } from '@myelin/crypto/blake3'
import type { BlindedKey } from '@myelin/crypto/blinding'
import { periodsAround } from './day-key.ts'
import {
  darkCallersMax,
  descriptorBytesMax,
  descriptorLifetimeMs,
  introductionPointsMax,
  periodOverlapMs,
  workBitsMax,
} from './limits.ts'

const version = 1
const keyBytes = 32
const saltBytes = 16
const signatureBytes = 64
const idBytes = 8
const entryBytes = idBytes + keyBytes + chacha20Poly1305.tagBytes
/** The number of callers is rounded up to a multiple of this, so that it tells less. */
const callersStep = 16
const sealContext = 'myelin 2026 dark descriptor'
const callerContext = 'myelin 2026 dark caller'
const zeroNonce = new Uint8Array(12)

/** An agent through which the domain can be called. */
export interface IntroductionPoint {
  /** The public key of the agent. */
  readonly agent: Uint8Array
  /** Under this key, the domain waits there. */
  readonly key: Uint8Array
}

export interface Descriptor {
  /** The X-Wing key with which callers encrypt. */
  readonly sealKey: Uint8Array
  readonly points: readonly IntroductionPoint[]
  /** Zero bits that the hash of an announcement needs. */
  readonly workBits: number
}

export interface DescriptorHead {
  /** The key of the day, under which the descriptor is found. */
  readonly key: Uint8Array
  readonly period: number
  readonly madeMs: number
}

export type DescriptorFault =
  | 'descriptor_malformed'
  | 'descriptor_forged'
  | 'descriptor_expired'
  | 'descriptor_day'
  /** It belongs to another domain. */
  | 'descriptor_unreadable'
  /** The domain wants callers to have a key, and this one has none or an old one. */
  | 'descriptor_caller'

export interface DescriptorParts extends Descriptor {
  /** The public key of the domain. */
  readonly publicKey: Uint8Array
  readonly day: Pick<BlindedKey, 'publicKey' | 'sign'>
  readonly period: number
  /** The keys of all who may call. Undefined for a domain that everyone who knows its name may call. */
  readonly callerKeys?: readonly Uint8Array[] | undefined
  readonly nowMs: number
  readonly random: Random
}

export function encodeDescriptor(parts: DescriptorParts): Uint8Array {
  const { publicKey, day, period, nowMs, random } = parts
  const salt = random.fill(new Uint8Array(saltBytes))
  const head = new ByteWriter()
    .u8(version)
    .put(day.publicKey)
    .u32(period)
    .u53(Math.floor(nowMs))
    .put(salt)
    .finish()
  const key = sealingKey(publicKey, day.publicKey, salt)
  const sealed = chacha20Poly1305.seal(key, zeroNonce, contentOf(parts, salt), head)
  const signed = new ByteWriter().put(head).bytes16(sealed).finish()
  return concatBytes(signed, day.sign(signed))
}

/** Checks what an agent that keeps the descriptor can check. */
export function inspectDescriptor(
  bytes: Uint8Array,
  nowMs: number,
): Result<DescriptorHead, DescriptorFault> {
  const read = split(bytes)
  if (read === undefined) return err('descriptor_malformed')
  const { head, signed, signature } = read
  // The times are checked first, because that is cheap.
  if (!periodsAround(nowMs).includes(head.period)) return err('descriptor_day')
  const ageMs = nowMs - head.madeMs
  if (ageMs > descriptorLifetimeMs || ageMs < -periodOverlapMs) return err('descriptor_expired')
  return verifyEd25519(head.key, signed, signature) ? ok(head) : err('descriptor_forged')
}

/** Reads the descriptor of the domain with this key. */
export function openDescriptor(
  bytes: Uint8Array,
  { publicKey, callerKey }: { readonly publicKey: Uint8Array; readonly callerKey?: Uint8Array },
  nowMs: number,
): Result<Descriptor, DescriptorFault> {
  const inspected = inspectDescriptor(bytes, nowMs)
  if (!inspected.ok) return inspected
  const { sealed, salt, plainHead } = split(bytes) as Split
  const { key } = inspected.value
  const content = chacha20Poly1305.open(
    sealingKey(publicKey, key, salt),
    zeroNonce,
    sealed,
    plainHead,
  )
  if (content === undefined) return err('descriptor_unreadable')
  const reader = new ByteReader(content)
  const callers = reader.u16()
  const entries = reader.take(callers * entryBytes)
  const rest = reader.rest()
  const body = callers === 0 ? rest : openBody(entries, rest, { callerKey, salt })
  if (body === undefined) return err('descriptor_caller')
  const descriptor = readBody(body)
  return descriptor === undefined ? err('descriptor_malformed') : ok(descriptor)
}

interface Split {
  readonly head: DescriptorHead
  readonly salt: Uint8Array
  readonly sealed: Uint8Array
  readonly plainHead: Uint8Array
  readonly signed: Uint8Array
  readonly signature: Uint8Array
}

function split(bytes: Uint8Array): Split | undefined {
  if (bytes.length > descriptorBytesMax) return undefined
  const reader = new ByteReader(bytes)
  const isKnown = reader.u8() === version
  const key = reader.take(keyBytes)
  const [period, madeMs] = [reader.u32(), reader.u53()]
  const salt = reader.take(saltBytes)
  const plainHead = bytes.subarray(0, reader.offset)
  const sealed = reader.bytes16()
  const signed = bytes.subarray(0, reader.offset)
  const signature = reader.take(signatureBytes)
  if (!isKnown || !reader.isComplete) return undefined
  return { head: { key, period, madeMs }, salt, sealed, plainHead, signed, signature }
}

function contentOf(parts: DescriptorParts, salt: Uint8Array): Uint8Array {
  const { callerKeys, random } = parts
  const body = bodyOf(parts)
  if (callerKeys === undefined) return new ByteWriter().u16(0).put(body).finish()
  const bodyKey = random.fill(new Uint8Array(keyBytes))
  const entries = callerKeys.slice(0, darkCallersMax).map((callerKey) => {
    const { id, key } = entryOf(callerKey, salt)
    return concatBytes(id, chacha20Poly1305.seal(key, zeroNonce, bodyKey, salt))
  })
  while (entries.length === 0 || entries.length % callersStep !== 0)
    entries.push(random.fill(new Uint8Array(entryBytes)))
  return new ByteWriter()
    .u16(entries.length)
    .put(concatBytes(...entries))
    .put(chacha20Poly1305.seal(bodyKey, zeroNonce, body, salt))
    .finish()
}

function openBody(
  entries: Uint8Array,
  sealed: Uint8Array,
  { callerKey, salt }: { readonly callerKey: Uint8Array | undefined; readonly salt: Uint8Array },
): Uint8Array | undefined {
  if (callerKey === undefined) return undefined
  const { id, key } = entryOf(callerKey, salt)
  for (let at = 0; at < entries.length; at += entryBytes) {
    const entry = entries.subarray(at, at + entryBytes)
    if (!id.every((byte, i) => byte === entry[i])) continue
    const bodyKey = chacha20Poly1305.open(key, zeroNonce, entry.subarray(idBytes), salt)
    if (bodyKey !== undefined) return chacha20Poly1305.open(bodyKey, zeroNonce, sealed, salt)
  }
  return undefined
}

function entryOf(callerKey: Uint8Array, salt: Uint8Array) {
  const derived = blake3DeriveKey(callerContext, concatBytes(callerKey, salt), idBytes + keyBytes)
  return { id: derived.subarray(0, idBytes), key: derived.subarray(idBytes) }
}

function bodyOf({ workBits, sealKey, points }: Descriptor): Uint8Array {
  const writer = new ByteWriter().u8(workBits).put(sealKey).u8(points.length)
  for (const { agent, key } of points) writer.put(agent).put(key)
  return writer.finish()
}

function readBody(body: Uint8Array): Descriptor | undefined {
  const reader = new ByteReader(body)
  const workBits = reader.u8()
  const sealKey = reader.take(xWingPublicBytes)
  const count = reader.u8()
  if (count > introductionPointsMax || workBits > workBitsMax) return undefined
  const points = Array.from({ length: count }, () => {
    return { agent: reader.take(keyBytes), key: reader.take(keyBytes) }
  })
  return reader.isComplete ? { workBits, sealKey, points } : undefined
}

/** Each descriptor has a salt and thus a key of its own, so the nonce is zero. */
function sealingKey(publicKey: Uint8Array, key: Uint8Array, salt: Uint8Array): Uint8Array {
  return blake3DeriveKey(sealContext, concatBytes(publicKey, key, salt))
}
