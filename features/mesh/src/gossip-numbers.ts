// Numbers the publications of the mesh (spec/session-protocol.md §15). The numbers are the id of
// the signed envelope, which is random for agents before 0.4.0, and which those pass on unread.
//
//   id        mark(4) ‖ run(u32) ‖ count(u32) ‖ number(u32)
//   position  kind(1) ‖ run(u32) ‖ count(u32) ‖ topic(u8 n, n) ‖ type(u8 n, n)
//
// Permissions go by type, so each type of a topic has its own count. Decoders never throw.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  type Random,
  RecentMap,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'

const mark = 0x9e_4d_59_4e
const idBytes = 16
const numberMax = 2 ** 32 - 1
/** Topics that an author counts. One that has been dropped begins a new run. */
const topicsMax = 4096
/** They differ from the kinds of gossip's own messages. */
const kinds = { question: 0x40, answer: 0x41 } as const

export interface GossipPosition {
  readonly topic: string
  readonly type: string
  /** Random for each start of the count. It is 0 if the author has not published since its own start. */
  readonly run: number
  readonly count: number
}

export interface PositionMessage extends GossipPosition {
  readonly kind: keyof typeof kinds
}

interface Counted {
  run: number
  number: number
  readonly counts: Map<string, number>
}

export class GossipNumbers {
  readonly #random: Random
  readonly #topics = new RecentMap<string, Counted>(topicsMax)

  constructor(random: Random) {
    this.#random = random
  }

  /** Returns the id of the next publication. */
  next(topic: string, type: string): Uint8Array {
    if (this.#topics.peek(topic)?.number === numberMax) this.#topics.delete(topic)
    const counted = this.#topics.take(topic, () => {
      const run = new ByteReader(this.#random.fill(new Uint8Array(4))).u32() || 1
      return { run, number: 0, counts: new Map() }
    })
    const count = (counted.counts.get(type) ?? 0) + 1
    counted.counts.set(type, count)
    counted.number += 1
    return new ByteWriter(idBytes)
      .u32(mark)
      .u32(counted.run)
      .u32(count)
      .u32(counted.number)
      .finish()
  }

  position(topic: string, type: string): GossipPosition {
    const counted = this.#topics.peek(topic)
    return { topic, type, run: counted?.run ?? 0, count: counted?.counts.get(type) ?? 0 }
  }
}

/** Undefined for a random id. */
export function decodeNumbers(
  id: Uint8Array,
): { readonly run: number; readonly count: number; readonly number: number } | undefined {
  const reader = new ByteReader(id)
  if (reader.u32() !== mark) return undefined
  return { run: reader.u32(), count: reader.u32(), number: reader.u32() }
}

export function encodePositionMessage(message: PositionMessage): Uint8Array {
  const { kind, run, count, topic, type } = message
  const texts = [topic, type].map(utf8Encode).flatMap((text) => [Uint8Array.of(text.length), text])
  return concatBytes(new ByteWriter(9).u8(kinds[kind]).u32(run).u32(count).finish(), ...texts)
}

/** Undefined for any other message. */
export function decodePositionMessage(bytes: Uint8Array): PositionMessage | undefined {
  if (bytes[0] !== kinds.question && bytes[0] !== kinds.answer) return undefined
  const reader = new ByteReader(bytes)
  const kind = reader.u8() === kinds.question ? 'question' : 'answer'
  const [run, count] = [reader.u32(), reader.u32()]
  const topic = utf8Decode(reader.take(reader.u8()))
  const type = utf8Decode(reader.take(reader.u8()))
  if (!reader.isComplete || topic === undefined || type === undefined) return undefined
  return { kind, run, count, topic, type }
}
