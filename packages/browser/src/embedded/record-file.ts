// The records of a home, in memory and in one file of the host. Big-endian:
//
//   head     "myelin" · 0 · version(u8) · length(u32, of head and changes) · CRC-32 of the changes
//   change   keyBytes(u32) · valueBytes(u32, all ones for a deletion) · key · value
//
// A commit appends its changes and then rewrites the head, which lies in one sector. So whatever
// follows `length` is what a crash has left, and any fault before it is damage, also a lost end.

import {
  ByteReader,
  ByteWriter,
  type Clock,
  concatBytes,
  describeError,
  kib,
  mib,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { RecordChanges, Records } from '../home/records.ts'
import { EmbeddedError } from './errors.ts'
import type { HostFile } from './host.ts'

const magic = 'myelin\0'
const version = 1
const headBytes = 16
const deletion = 0xffff_ffff
/** Outdated bytes that may stay in the file, beyond as many as the records have. */
const slackBytes = 256 * kib
/** All records are in memory, and a file of twice this size has to be read at once. */
const recordsBytesMax = 512 * mib

export class RecordFile implements Records {
  readonly #file: HostFile
  readonly #home: string
  readonly #clock: Clock
  readonly #records = new Map<string, Uint8Array>()
  /** The length that the file would have without outdated changes. */
  #liveBytes = headBytes
  #length = 0
  #checksum = 0
  /** The changes of the next commit. */
  #growing: Map<string, Uint8Array | undefined> | undefined
  #last: Promise<void> = Promise.resolve()
  #failure: EmbeddedError | undefined

  private constructor(file: HostFile, home: string, clock: Clock) {
    this.#file = file
    this.#home = home
    this.#clock = clock
  }

  /** Throws `EMBEDDED_HOME` or `EMBEDDED_DAMAGED`, and closes the file then. A damaged file stays as it is. */
  static async open(file: HostFile, home: string, clock: Clock): Promise<RecordFile> {
    const records = new RecordFile(file, home, clock)
    try {
      const bytes = await file.read()
      if (bytes !== undefined) records.#load(bytes)
      // Apps are mostly killed, so this is where deleted mail and used keys leave the file.
      if (bytes?.length !== records.#liveBytes) await records.#rewrite()
      return records
    } catch (cause) {
      await file.close()
      throw cause instanceof EmbeddedError ? cause : records.#unusable(cause)
    }
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return this.#records.get(key)?.slice()
  }

  async read(prefix: string): Promise<[string, Uint8Array][]> {
    const keys = [...this.#records.keys()].filter((key) => key.startsWith(prefix)).sort()
    return keys.map((key) => [key, (this.#records.get(key) as Uint8Array).slice()])
  }

  /** The writes of one turn are one commit. After a failure, all are refused. */
  write(changes: RecordChanges): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#growing ??= this.#begin()
    for (const [key, value] of changes) {
      const own = value && new Uint8Array(value)
      this.#set(key, own)
      this.#growing.set(key, own)
    }
    return this.#last
  }

  async close(): Promise<void> {
    const isSound = this.#failure === undefined
    this.#failure ??= new EmbeddedError('EMBEDDED_HOME', 'the agent is closed', { kind: 'usage' })
    try {
      if (!isSound) return
      await this.#last
      // If this fails, the file has all records nevertheless.
      if (this.#length > this.#liveBytes) await this.#rewrite().catch(() => {})
    } finally {
      await this.#file.close()
    }
  }

  #begin(): Map<string, Uint8Array | undefined> {
    const changes = new Map<string, Uint8Array | undefined>()
    this.#last = this.#last.then(async () => {
      await new Promise<void>((go) => this.#clock.setTimer(0, go, { keepsAlive: true }))
      this.#growing = undefined
      await this.#commit(changes).catch((cause) => {
        this.#failure = this.#unusable(cause)
        throw this.#failure
      })
    })
    this.#last.catch(() => {})
    return changes
  }

  async #commit(changes: RecordChanges): Promise<void> {
    if (this.#liveBytes > recordsBytesMax) throw new Error('it holds more than 512 MiB')
    if (this.#length > 2 * this.#liveBytes + slackBytes) return await this.#rewrite()
    const bytes = encodeChanges(changes)
    await this.#file.write(this.#length, bytes)
    this.#length += bytes.length
    this.#checksum = crc32(bytes, this.#checksum)
    await this.#file.write(0, this.#head())
  }

  async #rewrite(): Promise<void> {
    const bytes = encodeChanges(this.#records)
    this.#length = headBytes + bytes.length
    this.#checksum = crc32(bytes, 0)
    await this.#file.replace(concatBytes(this.#head(), bytes))
  }

  #head(): Uint8Array {
    const writer = new ByteWriter().put(utf8Encode(magic)).u8(version)
    return writer.u32(this.#length).u32(this.#checksum).finish()
  }

  #load(bytes: Uint8Array): void {
    if (bytes.length < headBytes || utf8Decode(bytes.subarray(0, magic.length)) !== magic)
      throw this.#damaged('its file is not that of an agent')
    const head = new ByteReader(bytes.subarray(magic.length, headBytes))
    if (head.u8() !== version) throw this.#damaged('its file is of a later version of Myelin')
    this.#length = head.u32()
    this.#checksum = head.u32()
    if (bytes.length < this.#length) throw this.#damaged('the end of its file is missing')
    const changes = bytes.subarray(headBytes, this.#length)
    if (this.#length < headBytes || crc32(changes, 0) !== this.#checksum)
      throw this.#damaged('its file does not match its checksum')
    for (const reader = new ByteReader(changes); reader.remaining > 0; ) {
      const [keyBytes, valueBytes] = [reader.u32(), reader.u32()]
      const key = utf8Decode(reader.take(keyBytes)) ?? ''
      this.#set(key, valueBytes === deletion ? undefined : new Uint8Array(reader.take(valueBytes)))
    }
  }

  #set(key: string, value: Uint8Array | undefined): void {
    const keyBytes = utf8Encode(key).length
    const cost = (bytes?: Uint8Array) => (bytes === undefined ? 0 : 8 + keyBytes + bytes.length)
    this.#liveBytes += cost(value) - cost(this.#records.get(key))
    if (value === undefined) this.#records.delete(key)
    else this.#records.set(key, value)
  }

  #damaged(fault: string): EmbeddedError {
    const message = `the home "${this.#home}" is damaged: ${fault}; move it away, and join again as a new agent`
    return new EmbeddedError('EMBEDDED_DAMAGED', message, { kind: 'fatal' })
  }

  #unusable(cause: unknown): EmbeddedError {
    const message = `the home "${this.#home}" cannot be used: ${describeError(cause)}; correct this, and start the agent again`
    return new EmbeddedError('EMBEDDED_HOME', message, { cause, kind: 'recoverable' })
  }
}

function encodeChanges(changes: RecordChanges): Uint8Array {
  const writer = new ByteWriter()
  for (const [key, value] of changes) {
    const name = utf8Encode(key)
    writer.u32(name.length).u32(value?.length ?? deletion)
    writer.put(name)
    if (value !== undefined) writer.put(value)
  }
  return writer.finish()
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte
  for (let bit = 0; bit < 8; bit += 1) rest = (rest >>> 1) ^ (rest & 1 ? 0xedb8_8320 : 0)
  return rest
})

/** RFC 1952 §8. Without a JIT, a hash would take many times as long. */
function crc32(bytes: Uint8Array, before: number): number {
  let rest = ~before
  for (let at = 0; at < bytes.length; at += 1)
    rest = (crcTable[(rest ^ (bytes[at] as number)) & 0xff] as number) ^ (rest >>> 8)
  return ~rest >>> 0
}
