// The content of a batch: what it changes, and the encrypted keys and values. Agents that only carry
// a vault see which entries change, by ids without meaning, and can merge them.
//
// changes = 1(1) · count(u16) · count × [kind(1) · name id(16) · length(u32) · commitment(16)] · sealed
// sealed  = AES-256-GCM over count × [key(bytes16) · value], each as long as its length says
// permits = 2(1) · MessagePack (permits.ts)
// withdrawal = 3(1) · instance(8) · count(u32) · count × [seq(u53) · id(16)]: batches of an own log
//
// cleaned = 4(1) · SHA-256 of the encrypted part(32) · the rest of the changes
// trimmed = 5(1) · as cleaned · a bit for each change that is left · their parts of the ciphertext
//
// What is left of a trimmed batch has no tag. Its commitments, which the writer has signed, protect it.
//
// A commitment is SHA-256(salt(16) · key and value), shortened. With its salt, one change can be shown
// to a stranger without the others, and without the encrypted part.

import {
  ByteReader,
  ByteWriter,
  equalBytes,
  err,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { aes256Gcm, sha256 } from '@myelin/crypto'
import { batchChangesMax, contentBytesMax, keyBytesMax, withdrawnMax } from '../limits.ts'
import { bitsOf, hasBit } from './bits.ts'

export const nameIdBytes = 16
export const changeSaltBytes = 16
const commitmentBytes = 16
const withdrawnIdBytes = 16
const markBytes = 1 + nameIdBytes + 4 + commitmentBytes
const contentKinds = { changes: 1, permits: 2, withdrawal: 3, cleaned: 4, trimmed: 5 } as const
/** The key of a batch is used twice: for its content, and to generate the salts. */
const nonce = new Uint8Array(12)
const saltNonce = new Uint8Array(12).fill(0xff)
const noData = new Uint8Array(0)

/**
 * - `set` and `delete`: the newest one of a key wins.
 * - `add`: the value is the sum that this writer has added so far, so it can be merged twice.
 * - `append`: all of them stay, for updates of a text.
 */
export const changeKinds = ['set', 'delete', 'add', 'append'] as const
export type ChangeKind = (typeof changeKinds)[number]

export interface Change {
  readonly kind: ChangeKind
  readonly key: string
  /** Encoded. Empty for `delete`. */
  readonly value: Uint8Array
}

/** What everyone can see of a change. */
export interface ChangeMark {
  readonly kind: ChangeKind
  readonly name: Uint8Array
  /** Where its key and value are in the decrypted content. */
  readonly from: number
  readonly to: number
  readonly commitment: Uint8Array
}

export interface MarkedContent {
  readonly marks: readonly ChangeMark[]
  readonly sealed: Uint8Array
  /** A bit for each change whose key and value are in `sealed`. Undefined if the content is whole. */
  readonly left?: Uint8Array
}

export interface WithdrawnBatch {
  readonly seq: number
  /** Shortened. */
  readonly id: Uint8Array
}

/** Batches of one log of the writer that count no more. */
export interface Withdrawal {
  readonly instance: Uint8Array
  readonly batches: readonly WithdrawnBatch[]
}

export type ContentFault = 'content_malformed'

/** Returns undefined if the content gets too long. */
export function sealChanges(
  changes: readonly Change[],
  nameOf: (key: string) => Uint8Array,
  batchKey: Uint8Array,
): Uint8Array | undefined {
  const plain = new ByteWriter(changes.length * 48)
  const writer = new ByteWriter(changes.length * 64 + 64)
  const salts = changeSalts(batchKey, changes.length)
  writer.u8(contentKinds.changes).u16(changes.length)
  for (const [at, { kind, key, value }] of changes.entries()) {
    const from = plain.length
    plain.bytes16(utf8Encode(key)).put(value)
    const piece = plain.view().subarray(from)
    writer.u8(changeKinds.indexOf(kind)).put(nameOf(key)).u32(piece.length)
    writer.put(commit(saltAt(salts, at), piece))
  }
  writer.put(aes256Gcm.seal(batchKey, nonce, plain.view(), noData))
  return writer.length > contentBytesMax ? undefined : writer.finish()
}

export function isWithdrawal(content: Uint8Array): boolean {
  return content[0] === contentKinds.withdrawal
}

export function encodeWithdrawal({ instance, batches }: Withdrawal): Uint8Array {
  const writer = new ByteWriter(13 + batches.length * 24)
  writer.u8(contentKinds.withdrawal).put(instance).u32(batches.length)
  for (const { seq, id } of batches) writer.u53(seq).put(id.subarray(0, withdrawnIdBytes))
  return writer.finish()
}

export function decodeWithdrawal(content: Uint8Array): Result<Withdrawal, 'content_malformed'> {
  const reader = new ByteReader(content.subarray(1))
  const [instance, count] = [reader.take(8), reader.u32()]
  if (!reader.isValid || count > withdrawnMax) return err('content_malformed')
  const batches = Array.from({ length: count }, () => {
    return { seq: reader.u53(), id: reader.take(withdrawnIdBytes) }
  })
  return reader.isComplete ? ok({ instance, batches }) : err('content_malformed')
}

export function isPermits(content: Uint8Array): boolean {
  return content[0] === contentKinds.permits
}

/** The hash in the head of a batch. It can be computed without the encrypted part, from its hash. */
export function hashContent(content: Uint8Array): Uint8Array {
  const { index, sealed } = splitContent(content)
  return hashIndex(index, lacksValues(content) ? sealedHashOf(content) : sha256(sealed))
}

export function isCleaned(content: Uint8Array): boolean {
  return content[0] === contentKinds.cleaned
}

export function isTrimmed(content: Uint8Array): boolean {
  return content[0] === contentKinds.trimmed
}

export function lacksValues(content: Uint8Array): boolean {
  return isCleaned(content) || isTrimmed(content)
}

export function hasValue({ left }: MarkedContent, at: number): boolean {
  return left === undefined || hasBit(left, at)
}

/** The number of the change that holds the tallies of the others (tallies.ts), or -1. */
export function talliesAt(marks: readonly ChangeMark[]): number {
  const [sum, last] = [marks.at(-2), marks.at(-1)]
  const isThere = sum?.kind === 'add' && last?.kind === 'add' && equalBytes(sum.name, last.name)
  return isThere ? marks.length - 1 : -1
}

/** Deletes the keys and values of some changes, or of all. Undefined if there is nothing to delete. */
export function withoutValues(
  content: Uint8Array,
  isErased: (at: number) => boolean = () => true,
): Uint8Array | undefined {
  const marked = readMarks(content)
  if (!marked.ok || isCleaned(content)) return undefined
  const { marks } = marked.value
  const tallies = talliesAt(marks)
  const stays = (at: number): boolean =>
    hasValue(marked.value, at) &&
    (at === tallies
      ? marks.some(({ kind }, i) => kind === 'add' && i < at && stays(i))
      : !isErased(at))
  const left = bitsOf(marks.length, stays)
  const isAny = left.some((byte) => byte !== 0)
  if (isAny && marks.every((_, at) => hasBit(left, at) === hasValue(marked.value, at)))
    return undefined
  const writer = new ByteWriter().u8(isAny ? contentKinds.trimmed : contentKinds.cleaned)
  writer.put(sealedHashOf(content)).put(splitContent(content).index)
  if (!isAny) return writer.finish()
  const ciphertext = ciphertextOf(marked.value)
  writer.put(left)
  for (const [at, { from, to }] of marks.entries())
    if (hasBit(left, at)) writer.put(ciphertext.subarray(from, to))
  return writer.finish()
}

export function sealedHashOf(content: Uint8Array): Uint8Array {
  return lacksValues(content) ? content.subarray(1, 33) : sha256(splitContent(content).sealed)
}

/** The ciphertext with each part in its place, and zeros for those that are gone. */
function ciphertextOf({ marks, sealed, left }: MarkedContent): Uint8Array {
  if (left === undefined) return sealed
  const ciphertext = new Uint8Array(lengthOf(marks))
  let taken = 0
  for (const [at, { from, to }] of marks.entries()) {
    if (!hasBit(left, at)) continue
    ciphertext.set(sealed.subarray(taken, taken + to - from), from)
    taken += to - from
  }
  return ciphertext
}

export function hashIndex(index: Uint8Array, sealedHash: Uint8Array): Uint8Array {
  return sha256(index, sealedHash)
}

/** Permits have no encrypted part. */
export function splitContent(content: Uint8Array): {
  readonly index: Uint8Array
  readonly sealed: Uint8Array
} {
  if (isCleaned(content)) return { index: content.subarray(33), sealed: noData }
  const rest = isTrimmed(content) ? content.subarray(33) : content
  const end = rest[0] === contentKinds.changes ? 3 + countIn(rest) * markBytes : rest.length
  return { index: rest.subarray(0, end), sealed: rest.subarray(end) }
}

export function readMarks(content: Uint8Array): Result<MarkedContent, ContentFault> {
  const { index, sealed } = splitContent(content)
  const marks = readIndex(index)
  if (marks === undefined) return err('content_malformed')
  if (isCleaned(content)) return ok({ marks, sealed, left: noData })
  if (!isTrimmed(content)) {
    const isWhole = sealed.length === lengthOf(marks) + aes256Gcm.tagBytes
    return isWhole ? ok({ marks, sealed }) : err('content_malformed')
  }
  const left = sealed.subarray(0, Math.ceil(marks.length / 8))
  const bytes = marks.reduce((sum, { from, to }, at) => sum + (hasBit(left, at) ? to - from : 0), 0)
  const isSound = lengthOf(marks) <= contentBytesMax && sealed.length === left.length + bytes
  return isSound
    ? ok({ marks, sealed: sealed.subarray(left.length), left })
    : err('content_malformed')
}

/** The kind of one change of a content that is known to be sound. */
export function kindAt(content: Uint8Array, at: number): ChangeKind | undefined {
  return changeKinds[content[(lacksValues(content) ? 36 : 3) + at * markBytes] ?? -1]
}

/** Returns undefined if it is malformed. */
export function readIndex(index: Uint8Array): readonly ChangeMark[] | undefined {
  const count = countIn(index)
  if (index[0] !== contentKinds.changes || count > batchChangesMax) return undefined
  if (index.length !== 3 + count * markBytes) return undefined
  const view = new DataView(index.buffer, index.byteOffset, index.length)
  const marks: ChangeMark[] = []
  for (let [at, from] = [3, 0]; at < index.length; at += markBytes) {
    const change = changeKinds[view.getUint8(at)]
    if (change === undefined) return undefined
    const to = from + view.getUint32(at + 1 + nameIdBytes)
    marks.push(new IndexedMark({ kind: change, from, to }, index, at))
    from = to
  }
  return marks
}

/** A read needs one of thousands of marks, so their bytes are cut out only when they are asked for. */
class IndexedMark implements ChangeMark {
  readonly kind: ChangeKind
  readonly from: number
  readonly to: number
  readonly #index: Uint8Array
  readonly #at: number

  constructor(
    { kind, from, to }: Omit<ChangeMark, 'name' | 'commitment'>,
    index: Uint8Array,
    at: number,
  ) {
    this.kind = kind
    this.from = from
    this.to = to
    this.#index = index
    this.#at = at
  }

  get name(): Uint8Array {
    return this.#index.subarray(this.#at + 1, this.#at + 1 + nameIdBytes)
  }

  get commitment(): Uint8Array {
    return this.#index.subarray(this.#at + markBytes - commitmentBytes, this.#at + markBytes)
  }
}

/** Returns the keys and values of all changes together. `changeAt` takes one of them out. */
export function openContent(marked: MarkedContent, batchKey: Uint8Array): Uint8Array | undefined {
  const { marks, sealed, left } = marked
  if (left === undefined) return aes256Gcm.open(batchKey, nonce, sealed, noData)
  if (sealed.length === 0) return undefined
  // GCM is a counter mode, so encrypting a ciphertext decrypts it. The tag is dropped unseen.
  const plain = aes256Gcm
    .seal(batchKey, nonce, ciphertextOf(marked), noData)
    .slice(0, lengthOf(marks))
  // These ranges hold the keystream, which would open a copy of the deleted parts.
  for (const [at, { from, to }] of marks.entries()) if (!hasBit(left, at)) plain.fill(0, from, to)
  const salts = changeSalts(batchKey, marks.length)
  const isGenuine = ({ from, to, commitment }: ChangeMark, at: number) =>
    !hasBit(left, at) || equalBytes(commit(saltAt(salts, at), plain.subarray(from, to)), commitment)
  return marks.every(isGenuine) ? plain : undefined
}

/** Returns undefined if the writer has committed to something else. */
export function openChange(
  { kind, commitment }: ChangeMark,
  piece: Uint8Array,
  salt: Uint8Array,
): Change | undefined {
  if (!equalBytes(commit(salt, piece), commitment)) return undefined
  const reader = new ByteReader(piece)
  const key = utf8Decode(reader.bytes16(keyBytesMax))
  const value = reader.rest()
  return reader.isValid && key !== undefined ? { kind, key, value } : undefined
}

/** The key of a change that is known to be sound. */
export function keyIn(piece: Uint8Array): string {
  return utf8Decode(piece.subarray(2, 2 + ((piece[0] ?? 0) << 8) + (piece[1] ?? 0))) ?? ''
}

/** What opens the commitments to the changes of a batch, one after the other. */
export function changeSalts(batchKey: Uint8Array, count: number): Uint8Array {
  return aes256Gcm.seal(batchKey, saltNonce, new Uint8Array(count * changeSaltBytes), noData)
}

export function saltAt(salts: Uint8Array, at: number): Uint8Array {
  return salts.subarray(at * changeSaltBytes, (at + 1) * changeSaltBytes)
}

export function permitsContent(encoded: Uint8Array): Uint8Array {
  return new ByteWriter(1 + encoded.length).u8(contentKinds.permits).put(encoded).finish()
}

function countIn(index: Uint8Array): number {
  return index.length < 3 ? 0 : ((index[1] as number) << 8) + (index[2] as number)
}

function commit(salt: Uint8Array, piece: Uint8Array): Uint8Array {
  return sha256(salt, piece).subarray(0, commitmentBytes)
}

function lengthOf(marks: readonly ChangeMark[]): number {
  return marks.at(-1)?.to ?? 0
}
