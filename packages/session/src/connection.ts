// A byte stream with its packet decoder and its current phase: first the handshake, then the
// session. The phase may change between two packets of one chunk.
//
// A record that arrives in several chunks is collected in a pooled buffer, because a session
// decrypts it into new memory at once and keeps nothing of it. A buffer is only lent once enough of
// the record has arrived, so a peer that sends the first bytes of a record and stops does not hold
// one.

import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import { PacketDecoder, type PacketFault, type PacketSink } from '@myelin/wire'
import { droppedBytesMax, largeRecordBytesMax, recordBytesMax } from './limits.ts'
import type { RecordBuffers } from './records/record-buffers.ts'
import { tagBytes } from './records/record-cipher.ts'
import { release } from './records/release.ts'
import { largeBufferBytes, recycle, takeSealedBuffer } from './records/sealed-buffers.ts'

/** Bytes of one record that have to arrive before it gets a pooled buffer. */
const gatherBytesMin = recordBytesMax / 16

export interface Phase extends PacketSink {
  /** Called when the bytes are not valid packets. The decoder cannot continue. */
  packetFault(fault: PacketFault): void
  /** Called when reading a chunk has thrown. The connection cannot continue. */
  threw(error: unknown): void
  drained(): void
  ended(): void
  closed(error?: Error): void
}

export class Connection implements ByteStreamHandlers, PacketSink {
  readonly stream: ByteStream
  phase: Phase
  /** Created when the first bytes arrive after a rest. */
  #decoder: PacketDecoder | undefined
  /** All bytes that have arrived. */
  receivedBytes = 0
  /** Whether this side has invited large records, and whether the peer has. */
  readsLargeRecords = false
  writesLargeRecords = false
  #buffers: RecordBuffers | undefined
  /** The buffer of the record that is being collected. */
  #lent: Uint8Array | undefined
  #isOver = false
  #packets = 0
  #droppedBytes = 0

  constructor(
    stream: ByteStream,
    payloadBytesMax: number,
    phase: (connection: Connection) => Phase,
  ) {
    this.stream = stream
    this.#decoder = this.#newDecoder(payloadBytesMax)
    this.phase = phase(this)
    stream.attach(this)
  }

  /** The longest payload of a packet, from the next packet on. */
  set payloadBytesMax(bytes: number) {
    if (this.#decoder !== undefined) this.#decoder.payloadBytesMax = bytes
  }

  /** Whether nothing of the next packet has arrived. */
  get isIdle(): boolean {
    return !this.#isOver && (this.#decoder?.bufferedBytes ?? 0) === 0
  }

  /**
   * Called when the session rests. Only records arrive then, so the decoder can be created again.
   */
  rest(phase: Phase): void {
    this.phase = phase
    this.#decoder = undefined
  }

  /** From here on packets are records: no phase keeps a view of one after `packet` has returned. */
  beginRecords(buffers: RecordBuffers): void {
    this.#buffers = buffers
    this.payloadBytesMax = this.#recordPayloadBytesMax
  }

  readLargeRecords(): void {
    this.readsLargeRecords = true
    this.payloadBytesMax = this.#recordPayloadBytesMax
  }

  get #recordPayloadBytesMax(): number {
    return (this.readsLargeRecords ? largeRecordBytesMax : recordBytesMax) + tagBytes
  }

  get borrowsChunks(): boolean {
    return this.#buffers !== undefined
  }

  data(chunk: Uint8Array): void {
    if (this.#isOver) {
      this.#drop(chunk)
      return
    }
    try {
      this.#read(chunk)
    } catch (error) {
      this.stopReading()
      this.phase.threw(error)
    }
  }

  #read(chunk: Uint8Array): void {
    this.receivedBytes += chunk.length
    const holdsOnlyRecords = this.borrowsChunks
    const packets = this.#packets
    this.#decoder ??= this.#newDecoder(this.#recordPayloadBytesMax)
    const fault = this.#decoder.push(chunk, this)
    // The records were decrypted into memory of their own, and an incomplete one was copied. A
    // chunk that completed no packet was not passed on at all.
    if (holdsOnlyRecords || this.#packets === packets) release(chunk)
    if (fault !== undefined && !this.#isOver) this.phase.packetFault(fault)
  }

  packet(flags: number, header: Uint8Array, payload: Uint8Array): void {
    this.#packets += 1
    if (!this.#isOver) this.phase.packet(flags, header, payload)
    // While a record is being collected no other one is read, so this was the collected one.
    this.#giveBack()
  }

  drain(): void {
    if (!this.#isOver) this.phase.drained()
  }

  end(): void {
    if (!this.#isOver) this.phase.ended()
  }

  closed(error?: Error): void {
    this.#isOver = true
    this.#giveBack()
    this.phase.closed(error)
  }

  /**
   * Drops everything that still arrives without reading it. If it does not end, the connection is
   * cut.
   */
  stopReading(): void {
    this.#isOver = true
  }

  #drop(chunk: Uint8Array): void {
    this.#droppedBytes += chunk.length
    release(chunk)
    if (this.#droppedBytes > droppedBytesMax) this.stream.destroy()
  }

  #newDecoder(payloadBytesMax: number): PacketDecoder {
    return new PacketDecoder({ payloadBytesMax, allocate: (bytes) => this.#allocate(bytes) })
  }

  #allocate(bytes: number): Uint8Array {
    if (this.#buffers === undefined || bytes < gatherBytesMin) return new Uint8Array(bytes)
    this.#lent = this.readsLargeRecords ? takeSealedBuffer(largeBufferBytes) : this.#buffers.take()
    return this.#lent
  }

  #giveBack(): void {
    if (this.#lent === undefined) return
    if (this.#lent.length === largeBufferBytes) recycle(this.#lent)
    else this.#buffers?.give(this.#lent)
    this.#lent = undefined
  }
}
