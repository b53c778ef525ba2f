// A connection of HTX 1.1 within an outer one: Noise XK, bound to that connection, and then frames of
// streams. Pure: bytes go in, and bytes and events come out. An empty frame ends one direction of a stream.

import { ByteReader, ByteWriter, emptyBytes, utf8Encode } from '@myelin/base'
import { PrivacyError } from '../errors.ts'
import { htxChunkBytes, htxStreamsMax, htxWindowBytes, htxWindowBytesMax } from '../limits.ts'
import { type HtxEnd, type HtxFault, htxCloseCodes, htxFaults } from './faults.ts'
import { FrameBuffer, type SealedFrame } from './frame-buffer.ts'
import {
  frameTypes,
  type HtxFrameType,
  headBytesMax,
  lengthBytes,
  tagBytes,
} from './frame-layouts.ts'
import { type Agreement, HtxHandshake, type HtxHandshakeConfig } from './handshake.ts'
import { InnerKey } from './inner-keys.ts'
import { type HtxProfile, type HtxProfileName, htxProfiles } from './profiles.ts'
import { StreamTable } from './stream-table.ts'

/** The longest frame that a session sends, with head and tag. */
export const htxSentBytesMax: number = headBytesMax + htxChunkBytes + tagBytes
const pingBytes = 8
/** All sessions share it: a frame is decrypted as soon as its pieces are joined. */
let scratch: Uint8Array | undefined

export interface HtxConfig extends HtxHandshakeConfig {
  /** `myelin` by default. */
  readonly profile?: HtxProfileName | undefined
  /** Bytes that the other side may have in flight; 65,535 by default, and at least. */
  readonly windowBytes?: number | undefined
  /** The content of a frame of the other side; 16,777,215 bytes by default. */
  readonly frameBytesMax?: number | undefined
  /** Streams that the other side may have open; 1,024 by default. */
  readonly streamsMax?: number | undefined
  monotonicMs(): number
}

export interface HtxEvents {
  /** Bytes for the outer connection. */
  write(bytes: Uint8Array): void
  /** Returns memory of this length for the next `write`. By default it is new. */
  room?(bytes: number): Uint8Array
  opened(): void
  /** Call `consumed` when the bytes have been used. Empty bytes are the end of the direction. */
  data(stream: number, bytes: Uint8Array): void
  /** A stream may send again. */
  writable(stream: number): void
  /** The other side has closed the connection, or broken the protocol. */
  closed(end: HtxEnd): void
}

export type HtxState = 'handshake' | 'open' | 'closed'

interface Keys {
  readonly send: InnerKey
  readonly receive: InnerKey
  readonly transcript: Uint8Array
}

export class HtxSession implements Disposable {
  readonly config: HtxConfig
  readonly #events: HtxEvents
  readonly #profile: HtxProfile
  readonly #frames: FrameBuffer
  readonly #streams: StreamTable
  #handshake: HtxHandshake | undefined
  #keys: Keys | undefined

  /** Throws `PRIVACY_HTX_CONFIG`. */
  constructor(config: HtxConfig, events: HtxEvents) {
    checkConfig(config)
    const { role, windowBytes = htxWindowBytes, streamsMax = htxStreamsMax } = config
    this.config = config
    this.#events = events
    this.#profile = htxProfiles[config.profile ?? 'myelin']
    this.#handshake = new HtxHandshake(config, this.#profile)
    scratch ??= new Uint8Array(htxSentBytesMax)
    const { layout } = this.#profile
    this.#frames = new FrameBuffer({ layout, scratch, bytesMax: config.frameBytesMax })
    const credit = (stream: number, bytes: number) =>
      this.#write(frameTypes.windowUpdate, stream, new ByteWriter(4).u32(bytes).finish())
    this.#streams = new StreamTable({ role, windowBytes, streamsMax, credit })
  }

  get state(): HtxState {
    if (this.#keys !== undefined) return 'open'
    return this.#handshake === undefined ? 'closed' : 'handshake'
  }

  /** The streams of which a direction is open. */
  get streams(): readonly number[] {
    return this.#streams.ids
  }

  /** The client calls this first. */
  start(): void {
    this.receive(emptyBytes)
  }

  /** The bytes belong to the session from then on. */
  receive(bytes: Uint8Array): void {
    if (this.#keys !== undefined) {
      this.#read(bytes)
      return
    }
    const step = this.#handshake?.step(bytes, (message) => this.#events.write(message))
    if (step === 'failed') this.#fail('handshake_failed')
    else if (step !== undefined) this.#open(step)
  }

  /** Returns its number. Throws `PRIVACY_HTX_STATE` unless the connection is open. */
  openStream(): number {
    if (this.#keys !== undefined) return this.#streams.open()
    const message = `no stream can be opened in the state ${this.state}; open it after "opened"`
    throw new PrivacyError('PRIVACY_HTX_STATE', message, { kind: 'usage' })
  }

  /** Sends as much as the windows allow. Returns the number of bytes. */
  send(stream: number, bytes: Uint8Array): number {
    const room = this.#keys === undefined ? 0 : this.#streams.spend(stream, bytes.length)
    for (let at = 0; at < room; at += htxChunkBytes)
      this.#write(frameTypes.stream, stream, bytes.subarray(at, Math.min(room, at + htxChunkBytes)))
    return room
  }

  /** Sends random bytes that the other side ignores. By default they are as many as in a ping. */
  pad(bytes: number = pingBytes): void {
    const content = this.config.random.fill(new Uint8Array(Math.min(bytes, htxChunkBytes)))
    this.#write(frameTypes.ping, 0, content)
  }

  /** Ends the own direction of a stream. */
  end(stream: number): void {
    if (this.#streams.end(stream)) this.#write(frameTypes.stream, stream, emptyBytes)
  }

  /** Lets the other side send as much again, once half of a window was used. */
  consumed(stream: number, bytes: number): void {
    this.#streams.consumed(stream, bytes)
  }

  close(reason = '', code: number = htxCloseCodes.inOrder): void {
    this.#write(frameTypes.close, 0, new ByteWriter(64).u16(code).put(utf8Encode(reason)).finish())
    this[Symbol.dispose]()
  }

  /** Wipes the keys, and sends nothing. */
  [Symbol.dispose](): void {
    for (const secret of [this.#handshake, this.#keys?.send, this.#keys?.receive])
      secret?.[Symbol.dispose]()
    this.#handshake = undefined
    this.#keys = undefined
  }

  #open({ send, receive, transcript, rest }: Agreement): void {
    const keyOf = (key: Uint8Array) => new InnerKey(key, this.#profile, this.config.monotonicMs())
    this.#handshake?.[Symbol.dispose]()
    this.#handshake = undefined
    this.#keys = { send: keyOf(send), receive: keyOf(receive), transcript }
    this.#streams.start()
    this.#events.opened()
    this.#read(rest)
  }

  #write(type: HtxFrameType, stream: number, content: Uint8Array): void {
    const keys = this.#keys
    if (keys === undefined) return
    const nowMs = this.config.monotonicMs()
    if (type !== frameTypes.keyUpdate && keys.send.isSpent(nowMs)) {
      this.#write(frameTypes.keyUpdate, 0, emptyBytes)
      if (this.#keys === undefined) return
    }
    const head = this.#profile.layout.encode({ type, stream, contentBytes: content.length })
    if (head === undefined) return
    const length = head.length + content.length + tagBytes
    const frame = this.#events.room?.(length) ?? new Uint8Array(length)
    frame.set(head)
    const associated = this.#profile.provesHead
      ? frame.subarray(lengthBytes, head.length)
      : emptyBytes
    keys.send.sealInto(content, associated, frame.subarray(head.length))
    if (type === frameTypes.keyUpdate) keys.send.update(keys.transcript, nowMs)
    this.#events.write(frame)
  }

  #read(bytes: Uint8Array): void {
    this.#frames.push(bytes)
    while (this.#keys !== undefined) {
      const next = this.#frames.next()
      if (next === undefined) return
      const fault = next.ok ? this.#take(next.value, this.#keys) : next.fault
      if (fault !== undefined) this.#fail(fault)
    }
  }

  #take({ type, stream, sealed, associated }: SealedFrame, keys: Keys): HtxFault | undefined {
    const content = keys.receive.open(sealed, this.#profile.provesHead ? associated : emptyBytes)
    if (content === undefined) return 'frame_changed'
    if (type === frameTypes.stream) return this.#takeData(stream, content)
    if (type === frameTypes.windowUpdate) return this.#takeCredit(stream, content)
    if (type === frameTypes.close) return this.#takeClose(content)
    if (type === frameTypes.keyUpdate)
      keys.receive.update(keys.transcript, this.config.monotonicMs())
    return undefined
  }

  #takeData(stream: number, bytes: Uint8Array): HtxFault | undefined {
    const fault = this.#streams.takeData(stream, bytes.length)
    if (fault === undefined) this.#events.data(stream, bytes)
    return fault
  }

  #takeCredit(stream: number, content: Uint8Array): HtxFault | undefined {
    const reader = new ByteReader(content)
    const credit = reader.u32()
    const fault = reader.isComplete ? this.#streams.takeCredit(stream, credit) : 'frame_content'
    if (fault !== undefined) return fault
    for (const id of this.#streams.ids) if (stream === 0 || id === stream) this.#events.writable(id)
    return undefined
  }

  #takeClose(content: Uint8Array): HtxFault | undefined {
    const reader = new ByteReader(content)
    const code = reader.u16()
    if (!reader.isValid) return 'frame_content'
    this[Symbol.dispose]()
    this.#events.closed({ code, fault: undefined, reason: new TextDecoder().decode(reader.rest()) })
    return undefined
  }

  #fail(fault: HtxFault): void {
    const code = htxFaults[fault]
    this.close(fault, code)
    this.#events.closed({ code, fault, reason: fault })
  }
}

function checkConfig(config: HtxConfig): void {
  const { role, key, serverKey, profile = 'myelin', windowBytes = htxWindowBytes } = config
  const refuse = (message: string) => {
    throw new PrivacyError('PRIVACY_HTX_CONFIG', message, { kind: 'usage' })
  }
  if ((role === 'client' ? serverKey : key) === undefined)
    refuse(`a ${role} needs the key of the server`)
  if (!Object.hasOwn(htxProfiles, profile))
    refuse(`there is no profile ${profile}; use one of ${Object.keys(htxProfiles).join(', ')}`)
  if (!(windowBytes >= htxWindowBytes && windowBytes <= htxWindowBytesMax))
    refuse(`windowBytes is ${windowBytes}; use ${htxWindowBytes} to ${htxWindowBytesMax}`)
}
