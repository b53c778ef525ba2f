// Opens one layer of mix packets of a format, in memory that it keeps: new memory for each packet, and its collection,
// would cost a third of the cryptography.

import { err, ok, type Result } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { mailKeyIdBytes } from '@myelin/identity'
import { type MixFormat, type MixKeyPair, mixMacBytes, mixRoutingBytes } from './format.ts'
import {
  deriveKeys,
  type LayerKeys,
  layerKeysBytes,
  layerKeysIn,
  macOf,
  mixRuns,
  slotKinds,
} from './header.ts'
import { decodePayload } from './payload.ts'
import { crypt, openBlock } from './wide-block.ts'

export type MixFault = 'mix_length' | 'mix_key_unknown' | 'mix_mac' | 'mix_payload'

export type OpenedPacket = {
  readonly tag: Uint8Array
  readonly madeMs: number
  /** The run of this agent for which the packet was made; 0 if its sender knew of none. */
  readonly run?: number
} & (
  | {
      readonly kind: 'onward'
      readonly to: Uint8Array
      readonly delayMs: number
      readonly packet: Uint8Array
    }
  | {
      readonly kind: 'here'
      readonly data: Uint8Array
      /** The packet was made from a reply block, whose keys still have to open the data. */
      readonly isReply?: boolean
    }
)

/** Where the fields of a slot begin. */
const slotAt = { delay: 32, made: 36, kind: 40 } as const

export class LayerOpener {
  readonly #format: MixFormat
  readonly #derived = new Uint8Array(layerKeysBytes)
  readonly #keys: LayerKeys = layerKeysIn(this.#derived)
  /** Views of one piece of memory. Without the beginning of the slot, it is the next packet. */
  readonly #parts: Readonly<
    Record<'to' | 'routes' | 'opened' | 'added' | 'payload' | 'next', Uint8Array>
  >
  readonly #slot: DataView
  readonly #tag: Uint8Array
  readonly #mac: Uint8Array

  constructor(format: MixFormat) {
    const { routesBytes, slotBytes, packetBytes } = format
    this.#format = format
    // The next packet begins at a multiple of eight, where copying it to shared memory is fastest.
    const start = 2 * mixMacBytes + (-mixRoutingBytes & 7)
    const memory = new Uint8Array(start + mixRoutingBytes + packetBytes)
    const whole = memory.subarray(start)
    this.#mac = memory.subarray(0, mixMacBytes)
    this.#tag = memory.subarray(mixMacBytes, mixMacBytes + this.#keys.tag.length)
    this.#slot = new DataView(memory.buffer, start)
    this.#parts = {
      to: whole.subarray(0, slotAt.delay),
      routes: whole.subarray(0, routesBytes),
      added: whole.subarray(routesBytes, routesBytes + slotBytes),
      opened: whole.subarray(0, routesBytes + slotBytes),
      payload: whole.subarray(routesBytes + slotBytes),
      next: whole.subarray(mixRoutingBytes),
    }
  }

  /** `findKey` returns the own key with an id. The bytes in the result are valid until the next call. */
  open(
    packet: Uint8Array,
    findKey: (id: Uint8Array) => MixKeyPair | undefined,
  ): Result<OpenedPacket, MixFault> {
    const { sealedKeyBytes, routesBytes, packetBytes } = this.#format
    if (packet.length !== packetBytes) return err('mix_length')
    const key = findKey(packet.subarray(0, mailKeyIdBytes))
    const secret = key?.decapsulate(packet.subarray(mailKeyIdBytes, sealedKeyBytes))
    if (secret === undefined) return err('mix_key_unknown')
    const [keys, { routes, added, opened, payload }] = [this.#keys, this.#parts]
    deriveKeys(secret, this.#derived)
    secret.fill(0)
    const routesAt = sealedKeyBytes + mixMacBytes
    routes.set(packet.subarray(routesAt, routesAt + routesBytes))
    this.#mac.set(macOf(keys, routes))
    const isGenuine = equalConstantTime(packet.subarray(sealedKeyBytes, routesAt), this.#mac)
    if (isGenuine) {
      added.fill(0)
      payload.set(packet.subarray(routesAt + routesBytes))
      crypt(keys.routes, opened)
      openBlock(keys.payload, payload)
      this.#tag.set(keys.tag)
    }
    this.#derived.fill(0)
    return isGenuine ? this.#read() : err('mix_mac')
  }

  #read(): Result<OpenedPacket, MixFault> {
    const [tag, slot, { to, payload, next }] = [this.#tag, this.#slot, this.#parts]
    const [delayMs, madeMs] = [slot.getUint32(slotAt.delay), slot.getUint32(slotAt.made) * 60_000]
    const kindAndRun = slot.getUint32(slotAt.kind)
    const [kind, run] = [Math.floor(kindAndRun / mixRuns), kindAndRun % mixRuns]
    if (kind === slotKinds.reply)
      return ok({ tag, madeMs, run, kind: 'here', data: payload, isReply: true })
    if (kind !== slotKinds.here)
      return ok({ tag, madeMs, run, kind: 'onward', to, delayMs, packet: next })
    const data = decodePayload(payload)
    return data === undefined ? err('mix_payload') : ok({ tag, madeMs, run, kind: 'here', data })
  }
}
