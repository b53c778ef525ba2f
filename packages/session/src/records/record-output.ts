// Encrypts records and passes them to the transport. Full records in a row share a system call, and
// long ones are encrypted into pooled buffers, which are used again when the system has copied them.

import { aeadEngine } from '@myelin/crypto'
import { noteReceived } from '#platform'
import { recordBytesMax } from '../limits.ts'
import { type RecordSealer, shortRecordBytesMax } from './record-cipher.ts'
import { type KeepingStream, type RecordSource, RepeatableRecord } from './repeatable-record.ts'
import { isInSealedBuffer, largeBufferBytes, recycle, takeSealedBuffer } from './sealed-buffers.ts'

/**
 * Records of at least this size are written in parts, if the cipher writes to its own memory. For
 * smaller ones, three writes cost more than a copy.
 */
const partsFromBytes = recordBytesMax / 4
/** A shorter record would waste much of a pooled buffer while the transport keeps it. */
const pooledFromBytes = 0.75 * recordBytesMax
/** Records for one system call. Ordinary ones together stay below the high-water mark of a socket. */
export const gatheredMax = 3
/** Written records that wait to be recycled. Further ones are left to the garbage collector. */
const writtenMax = 16

export class RecordOutput {
  readonly #stream: KeepingStream
  readonly #sealer: RecordSealer
  #gathered: Uint8Array[] = []
  /** What the stream may keep instead of a gathered record, by the index of that. */
  #repeatable: (RepeatableRecord | undefined)[] | undefined
  readonly #written: Uint8Array[] = []
  /** False as long as the transport has kept all records, as TLS and a session that can move do. */
  #handsOver = false

  constructor(stream: KeepingStream, sealer: RecordSealer) {
    this.#stream = stream
    this.#sealer = sealer
  }

  get isEmpty(): boolean {
    return this.#gathered.length === 0
  }

  /** Encrypts a record. Returns whether it is worthwhile to add another before `write`. */
  add(plaintext: Uint8Array, isCompressed: boolean): boolean {
    const { length } = plaintext
    if (length >= partsFromBytes && aeadEngine() !== 'openssl') {
      this.#gathered.push(...this.#sealer.sealParts(plaintext, isCompressed))
      return false
    }
    const target = length > shortRecordBytesMax ? this.#bufferFor(length) : undefined
    const count = this.#gathered.push(this.#sealer.seal(plaintext, isCompressed, target))
    return target !== undefined && length >= pooledFromBytes && count < gatheredMax
  }

  /** Takes ownership of the source of the record that was added last, which was not compressed. */
  addSource(source: RecordSource): void {
    const at = this.#gathered.length - 1
    const record = this.#gathered[at] as Uint8Array
    const isWanted = this.#stream.writeRepeatable !== undefined && this.#sealer.canRepeat
    if (isWanted && source.length >= pooledFromBytes && isInSealedBuffer(record)) {
      this.#repeatable ??= []
      this.#repeatable[at] = new RepeatableRecord(record, this.#sealer, source)
    } else source.release()
  }

  /** Call this before the key is updated or wiped. No record depends on it afterwards. */
  leaveKey(): void {
    for (const one of this.#repeatable?.splice(0) ?? []) one?.release()
    this.#stream.keepCiphertext?.()
  }

  /** Returns false if the transport's buffer is above its high-water mark. */
  write(): boolean {
    const stream = this.#stream
    const chunks = this.#gathered
    const repeatable = this.#repeatable
    this.#gathered = []
    this.#repeatable = undefined
    let hasRoom = true
    if (chunks.length > 1) stream.cork()
    for (let i = 0; i < chunks.length; i += 1) {
      const [chunk, instead] = [chunks[i] as Uint8Array, repeatable?.[i]]
      hasRoom = (instead && stream.writeRepeatable?.(chunk, instead)) ?? stream.write(chunk)
    }
    if (chunks.length > 1) stream.uncork()
    this.#recycle(chunks)
    return hasRoom
  }

  #bufferFor(length: number): Uint8Array | undefined {
    const { isHandedOver } = this.#stream
    const returnsAtOnce = isHandedOver === true && this.#handsOver
    const isWorthwhile = returnsAtOnce || (isHandedOver !== undefined && length >= pooledFromBytes)
    if (isWorthwhile && this.#sealer.encrypts)
      return length > recordBytesMax ? takeSealedBuffer(largeBufferBytes) : takeSealedBuffer()
    if (!returnsAtOnce) noteReceived(length)
    return undefined
  }

  #recycle(chunks: readonly Uint8Array[]): void {
    const written = this.#written
    const isHandedOver = this.#stream.isHandedOver === true
    this.#handsOver ||= isHandedOver
    if (!this.#handsOver) return
    for (const chunk of chunks)
      if (chunk.length > shortRecordBytesMax && written.length < writtenMax) written.push(chunk)
    while (isHandedOver && written.length > 0) recycle(written.pop() as Uint8Array)
  }
}
