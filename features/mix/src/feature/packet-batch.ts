// Packets on their way to a thread and back, in memory that all threads share. It has places for many batches, of which
// each belongs to one thread at a time: the message that names a place hands it over. The thread writes what it has
// found over each packet.
//
// entry = length of the packet(u16) · outcome(u8) · padding(1) · length of the content(u32) · made in ms(f64)
//         · run(u32) · delay in ms(u32) · tag(16) · next agent(32) · packet

import { err, ok, type Result } from '@myelin/base'
import type { MixFault, OpenedPacket } from '../layer-opener.ts'
import { mixPacketBytes } from '../packet.ts'

export type Opening = Result<OpenedPacket, MixFault>

/** More would keep one thread busy for milliseconds while others have nothing to do. */
export const batchPacketsMax = 32
const at = { outcome: 2, content: 4, made: 8, run: 16, delay: 20, tag: 24, to: 40, packet: 72 }
export const batchBytes: number = batchPacketsMax * (at.packet + mixPacketBytes)
const kinds = ['onward', 'here', 'reply'] as const
const faults = ['mix_length', 'mix_key_unknown', 'mix_mac', 'mix_payload'] as const

export class PacketBatch {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  #end = 0

  /** Begins at the first entry of a place. */
  constructor(memory: SharedArrayBuffer, place: number) {
    this.#bytes = new Uint8Array(memory, place * batchBytes, batchBytes)
    this.#view = new DataView(memory, place * batchBytes, batchBytes)
  }

  /** Copies a packet, which is not longer than `mixPacketBytes`. */
  add(packet: Uint8Array): void {
    this.#view.setUint16(this.#end, packet.length)
    this.#bytes.set(packet, this.#end + at.packet)
    this.#end += at.packet + packet.length
  }

  /** Replaces the next packet with what `open` returns for it. */
  openNext(open: (packet: Uint8Array) => Opening): void {
    const start = this.#advance()
    const [view, bytes] = [this.#view, this.#bytes]
    const opening = open(bytes.subarray(start + at.packet, this.#end))
    if (!opening.ok) {
      bytes[start + at.outcome] = kinds.length + faults.indexOf(opening.fault)
      return
    }
    const { value } = opening
    const isOnward = value.kind === 'onward'
    const content = isOnward ? value.packet : value.data
    bytes[start + at.outcome] = kinds.indexOf(!isOnward && value.isReply ? 'reply' : value.kind)
    view.setUint32(start + at.content, content.length)
    view.setFloat64(start + at.made, value.madeMs)
    view.setUint32(start + at.run, value.run ?? 0)
    bytes.set(value.tag, start + at.tag)
    bytes.set(content, start + at.packet)
    if (!isOnward) return
    view.setUint32(start + at.delay, value.delayMs)
    bytes.set(value.to, start + at.to)
  }

  /** Returns what the thread has found for the next packet, in memory of its own. */
  takeNext(): Opening {
    const start = this.#advance()
    const [view, bytes] = [this.#view, this.#bytes]
    const outcome = bytes[start + at.outcome] as number
    const kind = kinds[outcome]
    if (kind === undefined) return err(faults[outcome - kinds.length] as MixFault)
    const [madeMs, run] = [view.getFloat64(start + at.made), view.getUint32(start + at.run)]
    const tag = bytes.slice(start + at.tag, start + at.to)
    const contentAt = start + at.packet
    const content = bytes.slice(contentAt, contentAt + view.getUint32(start + at.content))
    if (kind !== 'onward')
      return ok({ tag, madeMs, run, kind: 'here', data: content, isReply: kind === 'reply' })
    const [to, delayMs] = [bytes.slice(start + at.to, contentAt), view.getUint32(start + at.delay)]
    return ok({ tag, madeMs, run, kind, to, delayMs, packet: content })
  }

  /** Returns where the next entry begins. */
  #advance(): number {
    const start = this.#end
    this.#end += at.packet + this.#view.getUint16(start)
    return start
  }
}
