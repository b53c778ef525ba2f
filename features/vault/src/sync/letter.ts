// What copies tell each other by mail: a parcel, and how far each has read the other's letters. It has
// the message type of parcels. The zeros stand where a parcel names its vault, so agents that know no
// letters drop it as a parcel of a vault that they do not have.
//
// piece  = form(1) = 2 · zeros(16) · vault(16) · tag(8) · index(u8) · count(u8) · part of a letter
// letter = flags(u8) · mark · echo · follows(u53) · wanted(u16 × head) · parcel
// mark   = count(u53) · place(u53)

import { ByteReader, ByteWriter } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { readSeen, type SeenBatch, vaultIdBytes, writeSeen } from '../batches/batch.ts'
import { pieceBytesMax, piecesMax, wantedMax } from '../limits.ts'

const form = 2
const tagBytes = 8

/** How far the letters of one copy to another have come. */
export interface Mark {
  /** Grows by the size of each letter with batches or a new question. */
  readonly count: number
  /** In the store of the sender: it has sent what the other copy lacked up to here. */
  readonly place: number
}

export interface Letter {
  readonly wantsAnswer: boolean
  /** Whether the sender remembers no earlier letter, so that what is on its way may have been dropped. */
  readonly isFirst: boolean
  readonly mark: Mark
  /** The mark of the last letter that the sender has read. */
  readonly echo: Mark
  /** The count of the letter whose batches this one continues; 0 if they follow the recipient's heads. */
  readonly follows: number
  /** Batches whose values the sender lacks. */
  readonly wanted: readonly SeenBatch[]
  readonly parcel: Uint8Array
}

export interface Piece {
  /** The same for all pieces of a letter. */
  readonly tag: Uint8Array
  readonly index: number
  readonly count: number
  readonly part: Uint8Array
}

/** Returns the mails that carry a letter. */
export function encodeLetter(vault: Uint8Array, letter: Letter): readonly Uint8Array[] {
  const { wantsAnswer, isFirst, mark, echo, follows, wanted, parcel } = letter
  const writer = new ByteWriter(parcel.length + 64).u8((wantsAnswer ? 1 : 0) | (isFirst ? 2 : 0))
  for (const { count, place } of [mark, echo]) writer.u53(count).u53(place)
  writer.u53(follows).u16(wanted.length)
  for (const head of wanted) writeSeen(writer, head)
  const bytes = writer.put(parcel).finish()
  const tag = sha256(bytes).subarray(0, tagBytes)
  const count = Math.ceil(bytes.length / pieceBytesMax)
  return Array.from({ length: count }, (_, index) => {
    const piece = new ByteWriter().u8(form).put(new Uint8Array(vaultIdBytes)).put(vault)
    const part = bytes.subarray(index * pieceBytesMax, (index + 1) * pieceBytesMax)
    return piece.put(tag).u8(index).u8(count).put(part).finish()
  })
}

export function decodeLetter(bytes: Uint8Array): Letter | undefined {
  const reader = new ByteReader(bytes)
  const flags = reader.u8()
  const readMark = () => ({ count: reader.u53(), place: reader.u53() })
  const [mark, echo, follows, length] = [readMark(), readMark(), reader.u53(), reader.u16()]
  if (length > wantedMax) return undefined
  const wanted = Array.from({ length }, () => readSeen(reader))
  const parcel = reader.rest()
  const [wantsAnswer, isFirst] = [(flags & 1) !== 0, (flags & 2) !== 0]
  return reader.isValid ? { wantsAnswer, isFirst, mark, echo, follows, wanted, parcel } : undefined
}

export function isPiece(bytes: Uint8Array): boolean {
  return bytes[0] === form && bytes.subarray(1, 1 + vaultIdBytes).every((byte) => byte === 0)
}

export function vaultOfPiece(bytes: Uint8Array): Uint8Array {
  return bytes.subarray(1 + vaultIdBytes, 1 + 2 * vaultIdBytes)
}

export function decodePiece(bytes: Uint8Array): Piece | undefined {
  const reader = new ByteReader(bytes.subarray(1 + 2 * vaultIdBytes))
  const [tag, index, count, part] = [reader.take(tagBytes), reader.u8(), reader.u8(), reader.rest()]
  const isSound =
    reader.isValid && index < count && count <= piecesMax && part.length <= pieceBytesMax
  return isSound ? { tag, index, count, part } : undefined
}
