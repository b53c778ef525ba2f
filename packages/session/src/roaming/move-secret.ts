// The two packets with which a session moves to a new connection, and the secret that proves them
// (spec/session-protocol.md §3.7):
//
//   request   7 · id(16) · received bytes(u64) · tag(32)
//   answer    received bytes(u64) · tag(32)
//
// Each move has its own secret, so a recorded request names nothing any more, and an observer
// cannot link two moves.

import { ByteReader, ByteWriter, concatBytes, emptyBytes, utf8Encode } from '@myelin/base'
import { equalConstantTime, hkdfExpand, wipe } from '@myelin/crypto'

const moveNumber = 7
const idBytes = 16
const tagBytes = 32
export const moveAnswerBytes: number = 8 + tagBytes
const moveRequestBytes = 1 + idBytes + moveAnswerBytes

type Kind = 'request' | 'answer'

/** Returns the id in a first message that asks to move a session, and else undefined. */
export function moveIdOf(bytes: Uint8Array): Uint8Array | undefined {
  const isRequest = bytes[0] === moveNumber && bytes.length === moveRequestBytes
  return isRequest ? bytes.subarray(1, 1 + idBytes) : undefined
}

export class MoveSecret {
  #secret: Uint8Array

  /** Takes ownership of the secret. */
  constructor(secret: Uint8Array) {
    this.#secret = secret
  }

  get id(): Uint8Array {
    return this.#derive('id', idBytes)
  }

  /** `binding` is the channel binding of the new connection. */
  write(kind: Kind, receivedBytes: number, binding: Uint8Array = emptyBytes): Uint8Array {
    const count = new ByteWriter(8).u53(receivedBytes).finish()
    const tag = this.#derive(kind, tagBytes, count, binding)
    const head = kind === 'request' ? [Uint8Array.of(moveNumber), this.id] : []
    return concatBytes(...head, count, tag)
  }

  /** Returns the bytes that the peer has received, or undefined if the peer has not written this. */
  read(kind: Kind, bytes: Uint8Array, binding?: Uint8Array): number | undefined {
    const receivedBytes = new ByteReader(bytes.subarray(-moveAnswerBytes)).u53()
    const isGenuine = equalConstantTime(bytes, this.write(kind, receivedBytes, binding))
    return isGenuine ? receivedBytes : undefined
  }

  /** Changes to the secret of the next move. */
  advance(): void {
    const next = this.#derive('next', this.#secret.length)
    wipe(this.#secret)
    this.#secret = next
  }

  [Symbol.dispose](): void {
    wipe(this.#secret)
  }

  #derive(label: string, bytes: number, ...rest: readonly Uint8Array[]): Uint8Array {
    return hkdfExpand('sha256', this.#secret, concatBytes(utf8Encode(label), ...rest), bytes)
  }
}
