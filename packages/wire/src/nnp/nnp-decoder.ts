// Receives the neural network protocol from a byte stream. Packets may arrive in any pieces, and
// each sequence number has to be higher than the one before. The origin never checked that. On a
// stream nothing is lost or reordered, so a number that does not rise means a replay or a faulty
// peer, and ends the stream like any fault. Numbers may be skipped, because a sender may count
// other things too.

import { err, ok, packetPayloadBytesMax, type Result } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { PacketDecoder } from '../packets/packet-decoder.ts'
import { type NnpFault, type NnpPacket, nnpFormat, nnpHeaderFaults, readNnpPacket } from './nnp.ts'

/** Options of an `NnpDecoder`. */
export interface NnpDecoderOptions {
  /** Size of the largest payload to accept, in bytes. The default is 16 MiB. */
  readonly payloadBytesMax?: number
}

/** Accepts only numbers that are higher than all before. */
export class RisingSequence {
  #last = -1n

  accept(sequence: bigint): boolean {
    if (sequence <= this.#last) return false
    this.#last = sequence
    return true
  }
}

/** Reads packets of the neural network protocol from a stream. */
export class NnpDecoder {
  readonly #packets: PacketDecoder
  readonly #sequence = new RisingSequence()
  #fault: NnpFault | undefined

  constructor(options: NnpDecoderOptions = {}) {
    checkOptions('NnpDecoder', options, { payloadBytesMax: is.number })
    this.#packets = new PacketDecoder({ ...options, format: nnpFormat })
  }

  /** Applies from the next packet on, so that a stranger can be limited more than a known peer. */
  set payloadBytesMax(bytes: number | undefined) {
    this.#packets.payloadBytesMax = bytes ?? packetPayloadBytesMax
  }

  /**
   * Feeds received bytes. Calls `take` for each packet in order, until it returns false; the rest
   * is then dropped. Returns the fault that has ended the stream, if there is one. `take` must not
   * call `push`.
   */
  push(chunk: Uint8Array, take: (packet: NnpPacket) => boolean): NnpFault | undefined {
    if (this.#fault !== undefined) return this.#fault
    let isWanted = true
    const fault = this.#packets.push(chunk, {
      packet: (typeByte, header, payload) => {
        if (!isWanted || this.#fault !== undefined) return
        const packet = this.#read(typeByte, header, payload)
        if (packet.ok) isWanted = take(packet.value)
        else this.#fault = packet.fault
      },
    })
    if (fault !== undefined) this.#fault ??= nnpHeaderFaults[fault]
    return this.#fault
  }

  #read(typeByte: number, header: Uint8Array, payload: Uint8Array): Result<NnpPacket, NnpFault> {
    const packet = readNnpPacket(typeByte, header, payload)
    if (!packet.ok) return packet
    return this.#sequence.accept(packet.value.sequence) ? ok(packet.value) : err('nnp_sequence')
  }
}
