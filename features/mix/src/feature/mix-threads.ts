// Opens mix packets on several cores. The threads do only the cryptography: tags and delays stay with the agent, so a
// packet that comes twice is recognised whichever threads have opened it.

import type { Worker } from 'node:worker_threads'
import { equalBytes } from '@myelin/base'
import { startThread } from '@myelin/base/system'
import { wipe } from '@myelin/crypto'
import { mailKeyId, mailKeyIdBytes } from '@myelin/identity'
import { mixPacketBytes } from '../packet.ts'
import type { MixThreadOrder, MixThreadStart } from './mix-thread.ts'
import { threadCode } from './mix-thread-code.ts'
import { batchBytes, batchPacketsMax, type Opening, PacketBatch } from './packet-batch.ts'

/** Batches that wait for one thread: at most 8 MB, and a tenth of a second of its work. */
const waitingMax = 32
/** A thread with so many has work enough, and further batches leave only when they are full. */
const busyFrom = 2

export interface MixThreadsParts {
  readonly count: number
  /** The X-Wing key with which packets are opened. The seed is wiped. */
  readonly publicKey: Uint8Array
  readonly seed: Uint8Array
  /** Called for each packet, in the order of its thread. */
  opened(opening: Opening, from: string): void
  /** Called when a thread has failed. Its packets are lost. */
  failed(error: unknown): void
}

interface Batch {
  readonly place: number
  /** Who has brought each packet. */
  readonly from: string[]
}

interface Thread {
  readonly worker: Worker
  readonly batches: Batch[]
}

export class MixThreads implements Disposable {
  readonly #parts: MixThreadsParts
  readonly #keyId: Uint8Array
  readonly #threads: readonly Thread[]
  readonly #memory: SharedArrayBuffer
  /** Places in it. The one that was used last is used next, so the system has to provide few of them. */
  readonly #free: number[]
  #filling: (Batch & { readonly packets: PacketBatch }) | undefined

  constructor(parts: MixThreadsParts) {
    this.#parts = parts
    this.#keyId = mailKeyId(parts.publicKey)
    const places = parts.count * waitingMax
    this.#memory = new SharedArrayBuffer(places * batchBytes)
    this.#free = Array.from({ length: places }, (_, place) => place)
    this.#threads = Array.from({ length: parts.count }, () => this.#start())
    wipe(parts.seed)
  }

  get count(): number {
    return this.#threads.length
  }

  /** Whether the threads have the key of a packet. */
  canOpen(packet: Uint8Array): boolean {
    const id = packet.subarray(0, mailKeyIdBytes)
    return packet.length <= mixPacketBytes && equalBytes(id, this.#keyId)
  }

  /** Copies a packet for which `canOpen` is true. Returns false if all threads have too many. */
  open(packet: Uint8Array, from: string): boolean {
    if (this.#filling === undefined) {
      const place = this.#free.pop()
      if (place === undefined) return false
      this.#filling = { place, from: [], packets: new PacketBatch(this.#memory, place) }
      setImmediate(() => this.#feed())
    }
    this.#filling.packets.add(packet)
    if (this.#filling.from.push(from) === batchPacketsMax) this.#flush()
    return true
  }

  /** The threads end when they have opened what they have. */
  [Symbol.dispose](): void {
    this.#flush()
    for (const { worker } of this.#threads) worker.postMessage(null)
  }

  #start(): Thread {
    const { seed, opened, failed } = this.#parts
    const from = { url: import.meta.url, code: threadCode }
    const worker = startThread('mix-thread', from, {
      workerData: { seed, memory: this.#memory } satisfies MixThreadStart,
      name: 'myelin-mix',
    })
    const batches: Batch[] = []
    worker.on('message', () => {
      const { place, from } = batches.shift() as Batch
      const packets = new PacketBatch(this.#memory, place)
      for (const peer of from) opened(packets.takeNext(), peer)
      this.#free.push(place)
      this.#feed()
    })
    worker.on('error', failed)
    return { worker, batches }
  }

  #feed(): void {
    if (this.#idlest().batches.length < busyFrom) this.#flush()
  }

  #flush(): void {
    if (this.#filling === undefined) return
    const { worker, batches } = this.#idlest()
    const order: MixThreadOrder = [this.#filling.place, this.#filling.from.length]
    batches.push(this.#filling)
    this.#filling = undefined
    worker.postMessage(order)
  }

  #idlest(): Thread {
    return this.#threads.reduce((a, b) => (b.batches.length < a.batches.length ? b : a))
  }
}
