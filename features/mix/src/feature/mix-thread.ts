// A thread that opens mix packets with one key, which it gets when it starts. It ends when it is sent null.

import { parentPort, workerData } from 'node:worker_threads'
import { systemRandom } from '@myelin/base/system'
import { wipe } from '@myelin/crypto'
import { busyXWingKey } from '@myelin/crypto/busy-xwing'
import { peekMixPacket } from '../packet.ts'
import { PacketBatch } from './packet-batch.ts'

export interface MixThreadStart {
  readonly seed: Uint8Array
  readonly memory: SharedArrayBuffer
}

/** The thread answers each order with null, when it has opened the packets. */
export type MixThreadOrder = readonly [place: number, count: number]

const { seed, memory } = workerData as MixThreadStart
const key = busyXWingKey(seed, systemRandom)
wipe(seed)
const findKey = () => key
const open = (packet: Uint8Array) => peekMixPacket(packet, findKey)

parentPort?.on('message', (order: MixThreadOrder | null) => {
  if (order === null) {
    key[Symbol.dispose]()
    return parentPort?.close()
  }
  const [place, count] = order
  const batch = new PacketBatch(memory, place)
  for (let i = 0; i < count; i += 1) batch.openNext(open)
  parentPort?.postMessage(null)
})
