// A record that a session can send again after a move without keeping its ciphertext. Its frames lie in
// memory that all subscribers of a topic share, and the same key, nonce and plaintext give the same
// bytes again.
//
// A nonce must never encrypt two different texts. So the result is compared with the tag of the first
// encryption, and is wiped if it differs. The key is not kept for this: before it is updated or wiped,
// the writer has all such records replaced by their ciphertext.

import { equalConstantTime } from '@myelin/crypto'
import type { ByteStream } from '@myelin/transport'
import { type RecordSealer, tagBytes } from './record-cipher.ts'
import { takeSealedBuffer } from './sealed-buffers.ts'

/** The plaintext of a record, in memory that does not change until `release`. */
export interface RecordSource {
  readonly length: number
  /** The buffers that it keeps, of which the first may be the last one of the record before. */
  readonly buffers: { readonly count: number; readonly continues: boolean }
  /** Returns it in new memory. */
  read(): Uint8Array
  release(): void
}

/** A stream that keeps what it sends has both methods. */
export interface KeepingStream extends ByteStream {
  /** Works like `write`, but keeps `repeatable` instead of `record`, and owns both. */
  writeRepeatable?(record: Uint8Array, repeatable: RepeatableRecord): boolean
  /** Replaces each repeatable record that it keeps by its ciphertext. */
  keepCiphertext?(): void
}

export class RepeatableRecord {
  /** On the wire. */
  readonly length: number
  /** The buffers that count for the stream that keeps it. */
  bufferCount: number
  /** Whether its frames begin in a buffer that an earlier record has used. */
  readonly continues: boolean
  readonly #sealer: RecordSealer
  readonly #number: number
  readonly #tag = new Uint8Array(tagBytes)
  #source: RecordSource | undefined

  /** `record` is the last one that `sealer` has encrypted. Takes ownership of `source`. */
  constructor(record: Uint8Array, sealer: RecordSealer, source: RecordSource) {
    this.length = record.length
    this.bufferCount = source.buffers.count
    this.continues = source.buffers.continues
    this.#sealer = sealer
    this.#number = sealer.records - 1
    this.#tag.set(record.subarray(-tagBytes))
    this.#source = source
  }

  /** Returns the bytes that were sent, or undefined if plaintext or key have changed. */
  repeat(): Uint8Array | undefined {
    if (this.#source === undefined) return undefined
    const record = this.#sealer.sealAgain(this.#source.read(), this.#number, takeSealedBuffer())
    if (equalConstantTime(record.subarray(-tagBytes), this.#tag)) return record
    record.fill(0)
    return undefined
  }

  /** Further calls do nothing. */
  release(): void {
    this.#source?.release()
    this.#source = undefined
  }
}
