// A thread that opens mix packets with one key, which it gets when it starts. It ends when it is sent null.

import { parentPort, workerData } from 'node:worker_threads'
import { wipe, XWingKeyPair } from '@myelin/crypto'
import { openAnyMixPacket } from '@myelin/privacy'
import { PacketBatch } from './packet-batch.ts'

export interface MixThreadOrder {
  readonly memory: ArrayBuffer
  readonly count: number
}

const pair = XWingKeyPair.fromSeed(workerData as Uint8Array)
wipe(workerData as Uint8Array)
const findKey = () => pair
const open = (packet: Uint8Array) => openAnyMixPacket(packet, findKey)

parentPort?.on('message', (order: MixThreadOrder | null) => {
  if (order === null) return parentPort?.close()
  const { memory, count } = order
  const batch = new PacketBatch(memory)
  for (let i = 0; i < count; i += 1) batch.openNext(open)
  parentPort?.postMessage(memory)
})
