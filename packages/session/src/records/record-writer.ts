// Collects frames into records, encrypts each record once and writes it. Frames of one turn of the
// event loop share a record; a single one is sent before its caller continues. So are the first
// ones of a loop that awaits each; the later ones wait until the loop has to wait too. The writer
// updates the key after a number of messages or bytes, or after some time. The key-update frame is
// the last one under the old key, so nothing is lost or delayed.

import type { Clock } from '@myelin/base'
import { aeadEngine } from '@myelin/crypto'
import type { ByteStream } from '@myelin/transport'
import { type CompressionName, compress, frameKinds, withoutRequestNote } from '@myelin/wire'
import { noteReceived } from '#platform'
import { largeRecordBytesMax, lingerMsMax, recordBytesMax } from '../limits.ts'
import type { RecordBuffers } from './record-buffers.ts'
import { type RecordSealer, sealedOverheadBytes, shortRecordBytesMax } from './record-cipher.ts'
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

export interface RekeyLimits {
  readonly messages: number
  readonly bytes: number
  readonly ms: number
}

/** What has been written in total, and with the present key. */
export interface WriterCounts {
  readonly records: number
  readonly bytes: number
  readonly rekeys: number
  readonly lastWriteMs: number
  readonly messagesOfKey: number
  readonly bytesOfKey: number
  readonly keySinceMs: number
}

export interface RecordWriterOptions {
  readonly stream: ByteStream
  readonly sealer: RecordSealer
  readonly buffers: RecordBuffers
  readonly clock: Clock
  readonly compression: CompressionName
  readonly compressionThresholdBytes: number
  readonly rekey: RekeyLimits
  /** Whether messages of this type combine texts of several senders. */
  readonly isJoined?: (typeId: number) => boolean
  /**
   * Size of the frames in one record. A smaller value lets urgent messages leave sooner on slow
   * lines. The default and maximum is 64 KiB.
   */
  readonly recordBytes?: number | undefined
}

/** Bytes that the transport may buffer before the writer counts as blocked. */
const transportBufferBytesMax = 256 * 1024
/** So many records leave one by one in a turn of the event loop. */
const promptRecordsMax = 8
/** A large record is encrypted as soon as it is filled, so all sessions share one buffer for it. */
let largeBuffer: Uint8Array | undefined

export class RecordWriter {
  /** Whether the transport's buffer is full. Wait for `unblock`. */
  isBlocked = false
  records = 0
  bytes = 0
  rekeys = 0
  /** Of `bytes`, those that this writer has spent on control frames, and the end of its last other frame. */
  controlBytes = 0
  dataEndBytes = 0
  lastWriteMs: number
  /** Where the first bytes of the open record can be read again. The writer releases it. */
  source: RecordSource | undefined
  /** The longest frame. One byte of each record is reserved for the key-update frame. */
  readonly recordRoom: number
  readonly #options: RecordWriterOptions
  readonly #output: RecordOutput
  readonly #flushLater: () => void
  #buffer: Uint8Array | undefined
  #length = 0
  #controlLength = 0
  #frames = 0
  #messagesInRecord = 0
  #isFlushDue = false
  /** Records that have left one by one in this turn. */
  #promptRecords = 0
  #endTurn: (() => void) | undefined
  #isClosed = false
  #wasIncompressible = false
  #messagesOfKey = 0
  #bytesOfKey = 0
  #keySinceMs: number

  constructor(options: RecordWriterOptions) {
    this.#options = options
    this.#output = new RecordOutput(options.stream, options.sealer)
    this.recordRoom = (options.recordBytes ?? recordBytesMax) - 1
    this.#flushLater = () => {
      this.#isFlushDue = false
      if (!this.isBlocked) this.flush()
      this.#countPrompt()
    }
    this.#keySinceMs = options.clock.monotonicMs()
    this.lastWriteMs = this.#keySinceMs
  }

  /** Whether everything that was written has left. */
  get isIdle(): boolean {
    return !this.isBlocked && this.#length === 0 && this.#output.isEmpty && !this.#isFlushDue
  }

  /** Whether frames wait for the end of the turn, because many records have left in it. */
  get isLingering(): boolean {
    return this.#promptRecords >= promptRecordsMax
  }

  /** The counters of a session that rests, with which its next writer begins. */
  get counts(): WriterCounts {
    return {
      records: this.records,
      bytes: this.bytes,
      rekeys: this.rekeys,
      lastWriteMs: this.lastWriteMs,
      messagesOfKey: this.#messagesOfKey,
      bytesOfKey: this.#bytesOfKey,
      keySinceMs: this.#keySinceMs,
    }
  }

  set counts(counts: WriterCounts) {
    this.records = counts.records
    this.bytes = counts.bytes
    this.dataEndBytes = counts.bytes
    this.rekeys = counts.rekeys
    this.lastWriteMs = counts.lastWriteMs
    this.#messagesOfKey = counts.messagesOfKey
    this.#bytesOfKey = counts.bytesOfKey
    this.#keySinceMs = counts.keySinceMs
  }

  /** Whether compression was agreed, and the last attempt has saved anything. */
  get isCompressing(): boolean {
    return this.#options.compression !== 'none' && !this.#wasIncompressible
  }

  /** The room for one more frame in the open record, in bytes. */
  get roomBytes(): number {
    return this.recordRoom - this.#length
  }

  /**
   * Returns the buffer into which a frame of `frameBytes` can be written at `offset`; call `commit`
   * afterwards. If the frame would not fit, the present record is encrypted first.
   */
  begin(frameBytes: number): Uint8Array {
    if (this.#length + frameBytes > this.recordRoom) this.endRecord()
    this.#buffer ??= this.#options.buffers.take()
    return this.#buffer
  }

  /** Returns the buffer for a large record. Call `seal` before this, and `endRecord` after `commit`. */
  beginLarge(): Uint8Array {
    this.#giveBack()
    largeBuffer ??= new Uint8Array(largeRecordBytesMax)
    this.#buffer = largeBuffer
    return largeBuffer
  }

  get offset(): number {
    return this.#length
  }

  /** Whether all that the open record has so far can be read from `source`. */
  get hasOnlySource(): boolean {
    return this.#length === (this.source?.length ?? 0)
  }

  /** The number of messages that may still begin with this key. */
  get messagesLeft(): number {
    return this.#options.rekey.messages - this.#messagesOfKey
  }

  /** Adds the frames up to `end`, of which `messages` begin a message. */
  commit(end: number, messages: number, frames = 1): void {
    this.#length = end
    this.#frames += frames
    this.#messagesInRecord += messages
    this.#messagesOfKey += messages
    if (this.#messagesOfKey >= this.#options.rekey.messages) this.flush()
    else if (this.#promptRecords < promptRecordsMax) this.#flushSoon()
    else if (!this.isBlocked && this.#options.clock.monotonicMs() - this.lastWriteMs > lingerMsMax)
      this.flush()
  }

  /** Adds a control frame. */
  control(frame: Uint8Array): void {
    this.begin(frame.length).set(frame, this.#length)
    this.#controlLength += frame.length
    this.commit(this.#length + frame.length, 0)
  }

  /** Encrypts and writes the open record now. */
  flush(): void {
    this.seal()
    this.#write()
  }

  /** Makes room for more frames. The full record leaves with the flush that is due, or before. */
  endRecord(): void {
    if (!this.seal()) this.#write()
  }

  /** Encrypts the open record. It leaves with the next write. Returns whether it may wait long for that. */
  seal(): boolean {
    const buffer = this.#buffer
    if (buffer === undefined || this.#length === 0 || this.#isClosed) return false
    const nowMs = this.#options.clock.monotonicMs()
    this.#bytesOfKey += this.#length
    const hasData = this.#length > this.#controlLength
    const isRekeyDue = this.#isRekeyDue(nowMs)
    if (isRekeyDue) {
      buffer[this.#length] = frameKinds.keyUpdate
      this.#length += 1
    }
    const plaintext = buffer.subarray(0, this.#length)
    const smaller = this.#compress(plaintext, isRekeyDue)
    const mayWait = this.#output.add(smaller ?? plaintext, smaller !== undefined)
    if (this.source?.length === this.#length && smaller === undefined)
      this.#output.addSource(this.source)
    else this.source?.release()
    this.source = undefined
    this.bytes += (smaller ?? plaintext).length + sealedOverheadBytes
    if (hasData) this.dataEndBytes = this.bytes
    this.controlBytes += this.#controlLength + (hasData ? 0 : sealedOverheadBytes)
    this.#controlLength = 0
    if (isRekeyDue) this.#rekey(nowMs)
    this.#giveBack()
    this.#length = 0
    this.#frames = 0
    this.#messagesInRecord = 0
    this.records += 1
    return mayWait
  }

  #write(): void {
    if (this.#output.isEmpty || this.#isClosed) return
    const { stream, clock } = this.#options
    this.lastWriteMs = clock.monotonicMs()
    // This comes last, because a transport may call back from within a write.
    if (!this.#output.write() && stream.bufferedBytes > transportBufferBytesMax)
      this.isBlocked = true
  }

  /** Updates an old key if nothing is being sent that would do so. */
  rekeyIfOld(): void {
    if (this.#isRekeyDue(this.#options.clock.monotonicMs()))
      this.control(Uint8Array.of(frameKinds.padding))
  }

  /**
   * Works like `close`, but leaves the secret in `target` and returns the number of records that it
   * has encrypted. Call it only if the writer is idle.
   */
  rest(target: Uint8Array): number {
    this.#isClosed = true
    this.#output.leaveKey()
    return this.#options.sealer.rest(target)
  }

  /** Stops writing and returns the buffer. Call it once. */
  close(): void {
    this.#isClosed = true
    this.#giveBack()
    using _wiped = this.#options.sealer
    this.#output.leaveKey()
  }

  #giveBack(): void {
    const buffer = this.#buffer
    if (buffer !== undefined && buffer !== largeBuffer) this.#options.buffers.give(buffer)
    this.#buffer = undefined
  }

  #flushSoon(): void {
    if (this.#isFlushDue || this.#isClosed) return
    this.#isFlushDue = true
    this.#options.clock.defer(this.#flushLater)
  }

  #countPrompt(): void {
    const { deferLast } = this.#options.clock
    if (deferLast === undefined || ++this.#promptRecords > 1) return
    this.#endTurn ??= () => {
      this.#promptRecords = 0
      if (!this.isBlocked) this.flush()
    }
    deferLast(this.#endTurn)
  }

  /**
   * Only records with a single text are compressed. Compressing the data of two senders together
   * would leak information (CRIME).
   */
  #compress(plaintext: Uint8Array, hasKeyUpdate: boolean): Uint8Array | undefined {
    const { compression, compressionThresholdBytes, isJoined } = this.#options
    if (
      compression === 'none' ||
      this.#frames !== 1 ||
      this.#messagesInRecord !== 1 ||
      hasKeyUpdate ||
      plaintext.length < compressionThresholdBytes ||
      isJoined?.(typeIdOf(withoutRequestNote(plaintext))) === true
    )
      return undefined
    const smaller = compress(compression, plaintext, { thresholdBytes: compressionThresholdBytes })
    this.#wasIncompressible = smaller === undefined
    return smaller
  }

  #isRekeyDue(nowMs: number): boolean {
    const { messages, bytes, ms } = this.#options.rekey
    return (
      this.#messagesOfKey >= messages || this.#bytesOfKey >= bytes || nowMs - this.#keySinceMs >= ms
    )
  }

  #rekey(nowMs: number): void {
    this.#output.leaveKey()
    this.#options.sealer.update()
    this.rekeys += 1
    this.#messagesOfKey = 0
    this.#bytesOfKey = 0
    this.#keySinceMs = nowMs
  }
}

/** Returns the type of a record that consists of one message frame. */
function typeIdOf(record: Uint8Array): number {
  return ((record[2] as number) << 8) | (record[3] as number)
}

/**
 * Encrypts records and passes them to the transport. Full records in a row share a system call, and
 * long ones are encrypted into pooled buffers, which are used again when the system has copied them.
 */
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
