// The records of a home, in memory and in one file of the host. Big-endian:
//
//   head     "myelin" · 0 · version(u8) · length(u32, of head and changes) · CRC-32 of the changes
//   change   keyBytes(u32) · valueBytes(u32, all ones for a deletion) · key · value
//
// A commit appends its changes and then rewrites the head, which lies in one sector. So whatever
// follows `length` is what a crash has left, and any fault before it is damage, also a lost end.
// The changes of a commit that fails stay in memory and go with the next one, so the file always has
// the state of one moment, and a full disk ends nothing.

import {
  ByteReader,
  ByteWriter,
  type Clock,
  concatBytes,
  describeError,
  equalBytes,
  Mutex,
  type Timer,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import type { HomePart, RecordChanges, Records } from '../home/records.ts'
import { EmbeddedError } from './errors.ts'
import type { HostFile } from './host.ts'
import { commitAgainMs, homeShares, rewriteAgainMs, slackBytes } from './limits.ts'

const magic = 'myelin\0'
const version = 1
const headBytes = 16
const deletion = 0xffff_ffff

export interface RecordFileParts {
  readonly clock: Clock
  readonly shares?: typeof homeShares
}

export class RecordFile implements Records {
  readonly #file: HostFile
  readonly #home: string
  readonly #clock: Clock
  readonly #shares: typeof homeShares
  readonly #records = new Map<string, Uint8Array>()
  /** The bytes of the records, by the first segment of their keys. */
  readonly #partBytes = new Map<string, number>()
  readonly #recovered: (() => void)[] = []
  /** The length that the file would have without outdated changes. */
  #liveBytes = headBytes
  /** The end of the changes in the file. It is 0 while nothing can be appended. */
  #length = 0
  #checksum = 0
  #rewriteAtMs = Number.NEGATIVE_INFINITY
  /** The changes that the file lacks, and that no commit is writing. */
  #waiting = new Map<string, Uint8Array | undefined>()
  #isPlanned = false
  readonly #commitMutex = new Mutex()
  #last: Promise<void> = Promise.resolve()
  #failure: EmbeddedError | undefined
  #again: Timer | undefined
  #isClosed = false

  private constructor(
    file: HostFile,
    home: string,
    { clock, shares = homeShares }: RecordFileParts,
  ) {
    this.#file = file
    this.#home = home
    this.#clock = clock
    this.#shares = shares
  }

  /** Throws `EMBEDDED_HOME` or `EMBEDDED_DAMAGED`, and closes the file then. A damaged file stays as it is. */
  static async open(file: HostFile, home: string, parts: RecordFileParts): Promise<RecordFile> {
    const records = new RecordFile(file, home, parts)
    try {
      const bytes = await file.read()
      if (bytes === undefined) await records.#rewrite()
      else {
        records.#load(bytes)
        // Apps are mostly killed, so this is where deleted mail and used keys leave the file.
        if (bytes.length !== records.#liveBytes) await records.#compact()
      }
      return records
    } catch (cause) {
      await file.close()
      throw cause instanceof EmbeddedError
        ? cause
        : records.#unusable(cause, 'correct this, and start the agent again')
    }
  }

  get failure(): EmbeddedError | undefined {
    return this.#failure
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return this.#records.get(key)?.slice()
  }

  async read(prefix: string): Promise<[string, Uint8Array][]> {
    const keys = [...this.#records.keys()].filter((key) => key.startsWith(prefix)).sort()
    return keys.map((key) => [key, (this.#records.get(key) as Uint8Array).slice()])
  }

  /** The writes of one turn are one commit. If it rejects, a later one stores them. */
  write(changes: RecordChanges): Promise<void> {
    if (this.#isClosed) return this.#last
    for (const [key, value] of changes) {
      const own = value && new Uint8Array(value)
      this.#set(key, own)
      this.#waiting.set(key, own)
    }
    return this.#plan()
  }

  /** Resolves when all changes so far survive a crash. After a failure, it tries again. */
  settled(): Promise<void> {
    return this.#failure === undefined || this.#isClosed ? this.#last : this.#plan()
  }

  watchRecovery(recovered: () => void): void {
    this.#recovered.push(recovered)
  }

  shortageOf(part: HomePart, bytes: number): EmbeddedError | undefined {
    if ((this.#partBytes.get(part) ?? 0) + bytes <= this.#shares[part]) return undefined
    return this.#unusable(`it has no room for ${part}`, 'read or delete some of what it holds')
  }

  /** Changes that cannot be written even now are lost. Their callers have been told. */
  async close(): Promise<void> {
    const last = this.settled().catch(() => {})
    this.#isClosed = true
    this.#again?.cancel()
    this.#last = Promise.reject(
      new EmbeddedError('EMBEDDED_HOME', 'the agent is closed', { kind: 'usage' }),
    )
    this.#last.catch(() => {})
    try {
      await last
      // If this fails, the file has all records nevertheless.
      if (this.#failure === undefined && this.#length > this.#liveBytes)
        await this.#rewrite().catch(() => {})
    } finally {
      await this.#file.close()
    }
  }

  #plan(): Promise<void> {
    if (this.#isPlanned) return this.#last
    this.#isPlanned = true
    this.#last = this.#commitMutex.run(() => this.#attempt())
    return this.#last
  }

  async #attempt(): Promise<void> {
    await new Promise<void>((go) => this.#clock.setTimer(0, go, { keepsAlive: true }))
    this.#isPlanned = false
    this.#again?.cancel()
    try {
      await this.#commit()
    } catch (cause) {
      this.#failure = this.#unusable(cause, 'correct this, and the agent writes again by itself')
      if (!this.#isClosed)
        this.#again = this.#clock.setTimer(commitAgainMs, () => void this.#plan())
      throw this.#failure
    }
    if (this.#failure === undefined) return
    this.#failure = undefined
    if (!this.#isClosed) for (const tell of this.#recovered) tell()
  }

  async #commit(): Promise<void> {
    const changes = this.#waiting
    this.#waiting = new Map()
    try {
      const isLoose = this.#length > 2 * this.#liveBytes + slackBytes
      if (isLoose && this.#clock.monotonicMs() >= this.#rewriteAtMs && (await this.#compact()))
        return
      if (this.#length === 0) return await this.#rewrite()
      const bytes = encodeChanges(changes)
      if (bytes.length > 0) await this.#file.write(this.#length, bytes)
      this.#length += bytes.length
      this.#checksum = crc32(bytes, this.#checksum)
    } catch (error) {
      this.#waiting = new Map([...changes, ...this.#waiting])
      throw error
    }
    // A head whose write fails may be on the disk nevertheless, so what it covers is never overwritten.
    await this.#file.write(0, headOf(this.#length, this.#checksum))
  }

  /** Returns false if the file cannot be replaced, for which the disk needs room for a second copy. */
  async #compact(): Promise<boolean> {
    const length = this.#length
    try {
      await this.#rewrite()
      return true
    } catch {
      this.#rewriteAtMs = this.#clock.monotonicMs() + rewriteAgainMs
      // The file may have the new content without that being durable. Only the old one can be continued.
      const head = (await this.#file.read())?.subarray(0, headBytes)
      if (head !== undefined && equalBytes(head, headOf(length, this.#checksum)))
        this.#length = length
      return false
    }
  }

  async #rewrite(): Promise<void> {
    const bytes = encodeChanges(this.#records)
    const [length, checksum] = [headBytes + bytes.length, crc32(bytes, 0)]
    this.#length = 0
    await this.#file.replace(concatBytes(headOf(length, checksum), bytes))
    this.#length = length
    this.#checksum = checksum
  }

  #load(bytes: Uint8Array): void {
    if (bytes.length < headBytes || utf8Decode(bytes.subarray(0, magic.length)) !== magic)
      throw this.#damaged('its file is not that of an agent')
    const head = new ByteReader(bytes.subarray(magic.length, headBytes))
    const found = head.u8()
    if (found > version) {
      const message = `the home "${this.#home}" is of a later version of Myelin; update the app`
      throw new EmbeddedError('EMBEDDED_HOME', message, { kind: 'usage' })
    }
    if (found !== version) throw this.#damaged('its file names no version')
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
    const growth = cost(value) - cost(this.#records.get(key))
    const [part = ''] = key.split('/', 1)
    this.#liveBytes += growth
    this.#partBytes.set(part, (this.#partBytes.get(part) ?? 0) + growth)
    if (value === undefined) this.#records.delete(key)
    else this.#records.set(key, value)
  }

  #damaged(fault: string): EmbeddedError {
    const message = `the home "${this.#home}" is damaged: ${fault}; move it away, and join again as a new agent`
    return new EmbeddedError('EMBEDDED_DAMAGED', message, { kind: 'fatal' })
  }

  #unusable(cause: unknown, mend: string): EmbeddedError {
    const message = `the home "${this.#home}" cannot be used: ${describeError(cause)}; ${mend}`
    return new EmbeddedError('EMBEDDED_HOME', message, { cause, kind: 'recoverable' })
  }
}

function headOf(length: number, checksum: number): Uint8Array {
  return new ByteWriter().put(utf8Encode(magic)).u8(version).u32(length).u32(checksum).finish()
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
