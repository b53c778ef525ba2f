// Decrypts and decompresses the records of the main stream, passes their frames on, and follows the
// peer's key updates. It is the inverse of record-writer.ts.

import {
  decompress,
  type FrameFault,
  type FrameSink,
  frameKinds,
  messageHeaderBytes,
  messagePartHeaderBytes,
  packetFlags,
  readFrames,
  withoutRequestNote,
} from '@myelin/wire'
import { noteReceived } from '#platform'
import { pingsMax, recordBytesMax } from '../limits.ts'
import type { Agreement } from '../negotiation.ts'
import type { RecordOpener } from '../records/record-cipher.ts'
import { release } from '../records/release.ts'
import { outdatedRelease } from '../releases.ts'
import type { Lifecycle } from './lifecycle.ts'

export interface RecordReaderParts {
  readonly opener: RecordOpener
  readonly owner: { readonly agreement: Pick<Agreement, 'version' | 'compression'> }
  readonly lifecycle: Pick<Lifecycle, 'isClosed' | 'awaitsSettings' | 'fail' | 'refuseOutdated'>
  /** Learns the memory of each record before its frames are read. */
  readonly retention: { begin(recordBytes: number): void }
}

export class RecordReader {
  rekeysReceived = 0
  /** The messages of the current record that are read one by one before a run is tried again. */
  runPause = 0
  readonly #parts: RecordReaderParts
  #pingsInRecord = 0
  #copiedBytes = 0
  /** Whether something that was read from the current record keeps a view of it. */
  #isRecordKept = false
  /** Whether the current record ends the peer's key. */
  #isKeyUpdateDue = false

  constructor(parts: RecordReaderParts) {
    this.#parts = parts
  }

  read(flags: number, header: Uint8Array, payload: Uint8Array, sink: FrameSink): void {
    const opened = this.#parts.opener.open(header, payload)
    if (opened === undefined) {
      this.#parts.lifecycle.fail('SESSION_RECORD_OPEN')
      return
    }
    const record = (flags & packetFlags.compressed) === 0 ? opened : this.#decompress(opened)
    if (record === undefined) return
    if (this.#parts.lifecycle.awaitsSettings && !this.#acceptsFirst(record)) return
    // Short records share memory, and one message would keep all of it in use.
    this.#parts.retention.begin(record.buffer.byteLength)
    this.#pingsInRecord = 0
    this.runPause = 0
    const fault = this.#readFrames(record, sink)
    if (fault !== undefined) this.#parts.lifecycle.fail('SESSION_PROTOCOL', fault)
    else if (this.#isKeyUpdateDue) this.#updateKey()
  }

  /** Called if something that was read from the current record keeps a view of it. */
  keepRecord(): void {
    this.#isRecordKept = true
  }

  /**
   * Called for a payload that has got memory of its own, once it is complete. Collections during its
   * arrival would move it to the old generation.
   */
  noteCopy(bytes: number): void {
    this.#copiedBytes += bytes
  }

  /** Returns false if the current record has more pings than a correct peer has in flight. */
  countPing(): boolean {
    this.#pingsInRecord += 1
    return this.#pingsInRecord <= pingsMax
  }

  keyUpdateReceived(): void {
    // Each key update takes some hashing. A correct peer sends it as the last frame of a record.
    if (this.#isKeyUpdateDue)
      this.#parts.lifecycle.fail('SESSION_PROTOCOL', 'two key updates in one record')
    this.#isKeyUpdateDue = true
  }

  #acceptsFirst(record: Uint8Array): boolean {
    const { owner, lifecycle } = this.#parts
    const outdated = owner.agreement.version === 1 ? outdatedRelease(record) : undefined
    if (outdated !== undefined) lifecycle.refuseOutdated(outdated)
    else if (!beginsSession(record[0]))
      lifecycle.fail('SESSION_PROTOCOL', 'the first frame is not the settings')
    return !lifecycle.isClosed
  }

  #updateKey(): void {
    if (this.#parts.lifecycle.isClosed) return
    this.#isKeyUpdateDue = false
    this.#parts.opener.update()
    this.rekeysReceived += 1
  }

  /** Releases the record's memory if everything in it was copied or processed. */
  #readFrames(record: Uint8Array, sink: FrameSink): FrameFault | undefined {
    // A handler may cause the next record to be read before it returns.
    const wasKept = this.#isRecordKept
    this.#isRecordKept = false
    const fault = readFrames(record, sink)
    const madeBytes = this.#copiedBytes + (this.#isRecordKept ? record.length : 0)
    this.#copiedBytes = 0
    if (!this.#isRecordKept) release(record)
    if (madeBytes > 0) noteReceived(madeBytes)
    this.#isRecordKept = wasKept
    return fault
  }

  #decompress(opened: Uint8Array): Uint8Array | undefined {
    const { compression } = this.#parts.owner.agreement
    if (compression === 'none') {
      this.#parts.lifecycle.fail(
        'SESSION_PROTOCOL',
        'a record is compressed although no compression was agreed',
      )
      return undefined
    }
    const result = decompress(compression, opened, { outputBytesMax: recordBytesMax })
    if (!result.ok) this.#parts.lifecycle.fail('SESSION_PROTOCOL', result.fault)
    else if (isOneMessage(withoutRequestNote(result.value))) return result.value
    else
      this.#parts.lifecycle.fail(
        'SESSION_PROTOCOL',
        'a record is compressed although it is not a single message',
      )
    return undefined
  }
}

/**
 * Only a record with a single message is compressed. It uses credit for its unpacked size, so that
 * a few bytes on the wire cannot cause unlimited work and memory.
 */
function isOneMessage(record: Uint8Array): boolean {
  const [kind = frameKinds.padding] = record
  const isPart = kind === frameKinds.messagePart
  const head = isPart ? messagePartHeaderBytes : messageHeaderBytes
  if ((kind !== frameKinds.message && !isPart) || record.length < head) return false
  const { buffer, byteOffset } = record
  return head + new DataView(buffer, byteOffset).getUint32(head - 4) === record.length
}

/** The first frame is the settings, or the close frame of a peer that refuses the session. */
function beginsSession(frameKind: number | undefined): boolean {
  return frameKind === frameKinds.settings || frameKind === frameKinds.close
}
