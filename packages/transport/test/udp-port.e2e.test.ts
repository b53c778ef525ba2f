import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import { loadNodeFfi } from '@myelin/base/system'
import { BatchCalls, batchCalls } from '../src/udp/batch-calls.ts'
import { bindDescriptor } from '../src/udp/descriptor.ts'
import { PacketRing } from '../src/udp/packet-ring.ts'
import { decodeSocketName, encodeSocketName } from '../src/udp/socket-name.ts'
import { openUdpPort } from '../src/udp/udp-port.ts'

const ffi = loadNodeFfi()
const skip = ffi === undefined && 'this Node.js has no node:ffi'
const hosts = { 4: '127.0.0.1', 6: '::1' } as const

/** A port that collects what comes. */
async function open(family: 4 | 6, isBatched: boolean) {
  assert.ok(ffi !== undefined)
  const ring = new PacketRing(ffi, { slots: 8, slotBytes: 2_048 })
  const taken: { readonly packet: Buffer; readonly from: string }[] = []
  const awaited = Promise.withResolvers<void>()
  const port = await openUdpPort({
    host: hosts[family],
    port: 0,
    family,
    bufferBytes: 1_000_000,
    ring,
    ...(isBatched ? {} : { calls: null }),
    owner: {
      take: (from, slot) => {
        const start = slot * from.slotBytes
        const packet = Buffer.from(from.bytes.slice(start, start + from.lengthOf(slot)))
        const { host, port } = decodeSocketName(from.nameOf(slot))
        taken.push({ packet, from: `${host} ${port}` })
        if (packet.toString() === 'end') awaited.resolve()
      },
      settle: () => {},
    },
  })
  return { port, taken, whole: awaited.promise }
}

for (const family of [4, 6] as const)
  for (const isBatched of [true, false])
    test(`packets of all sizes keep their borders, IPv${family}, ${isBatched ? '' : 'not '}batched`, {
      skip: isBatched && batchCalls() === undefined ? 'not on this system' : skip,
    }, async () => {
      const [near, far] = [await open(family, isBatched), await open(family, !isBatched)]
      assert.ok(ffi !== undefined)
      const ring = new PacketRing(ffi, { slots: 16, slotBytes: 2_048 })
      const to = encodeSocketName(hosts[family], far.port.port)
      // Runs of one size, a shorter end, and a larger one after it: what UDP_SEGMENT allows, and not.
      const sizes = [1_200, 1_200, 1_200, 700, 1_200, 1, 1, 1_400, 30, 30, 30]
      const packets = sizes.map((size, index) => Buffer.alloc(size, index))
      for (const [slot, packet] of packets.entries()) {
        ring.bytes.set(packet, slot * ring.slotBytes)
        ring.address(slot, packet.length, to)
      }
      near.port.sendTo(ring, packets.length, to)
      near.port.send(Buffer.from('end'), to)
      await far.whole
      const from = `${hosts[family]} ${near.port.port}`
      const expected = [...packets, Buffer.from('end')].map((packet) => ({ packet, from }))
      assert.deepEqual(far.taken, expected)
      await Promise.all([near.port.close(), far.port.close()])
    })

test('a port that is taken is reported by the system', { skip }, async () => {
  const { port } = await open(4, true)
  assert.ok(ffi !== undefined)
  const ring = new PacketRing(ffi, { slots: 1, slotBytes: 2_048 })
  const owner = { take: () => {}, settle: () => {} }
  const options = { host: hosts[4], port: port.port, family: 4, bufferBytes: 1_000_000 } as const
  await assert.rejects(openUdpPort({ ...options, ring, owner }), { code: 'EADDRINUSE' })
  await port.close()
})

test('empty and long packets are sent once each, and do not turn off segments for all others', {
  skip: batchCalls() === undefined && 'not on this system',
}, async () => {
  const system = batchCalls() as BatchCalls
  const runs: number[] = []
  const watched = (...given: Parameters<typeof system.libc.sendmsg>) => {
    const sent = system.libc.sendmsg(...given)
    runs.push(Number(sent))
    return sent
  }
  const sendmsg = Object.assign(watched, { pointer: system.libc.sendmsg.pointer })
  const calls = new BatchCalls(system.ffi, { ...system.libc, sendmsg })
  const ring = new PacketRing(system.ffi, { slots: 64, slotBytes: 2_048 })
  const fd = bindDescriptor(calls, { host: hosts[4], port: 0, family: 4 }) as number
  const sink = createSocket('udp4').bind(0, hosts[4])
  await once(sink, 'listening')
  const to = encodeSocketName(hosts[4], sink.address().port)
  for (const sizes of [[0, 0], [5, 0], Array(40).fill(2_000), [7, 7]]) {
    for (const [slot, size] of sizes.entries()) ring.address(slot, size, to)
    calls.sendTo(fd, ring, sizes.length)
  }
  system.libc.close(fd)
  sink.close()
  // An empty packet cannot be a segment, and one call takes less than 64 KiB.
  assert.deepEqual(runs, [64_000, 16_000, 14])
})
