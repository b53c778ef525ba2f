// Holes share the UDP port on which an agent listens.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noOpenssl, opensslQuic } from '@myelin/fixtures/transports/quic-engines'
import { HolePorts } from '@myelin/nat'
import { type DatagramSocket, udp, udpAddress } from '@myelin/transport'
import { type HolePort, holeByte } from '../../../features/nat/src/hole-ports.ts'
import { ipEndpointOf } from '../../../packages/connections/src/ip-endpoints.ts'

const id = new Uint8Array(8).fill(1)

/** Sends packets to a port, the last one of a hole. Returns the content with which that arrives. */
async function heardAt(port: HolePort, ...before: readonly Uint8Array[]): Promise<number> {
  const sender = await udp().bind('/ip4/127.0.0.1/udp/0')
  const heard = new Promise<Uint8Array>((resolve) => port.receive(id, resolve))
  for (const packet of [...before, Uint8Array.of(holeByte, ...id, 42)])
    sender.send(packet, udpAddress('127.0.0.1', port.number))
  const [last = 0] = await heard
  await sender.close()
  return last
}

test('holes and datagrams on one port get their own packets', async () => {
  await using ports = new HolePorts(udp(), () => [])
  const datagrams: DatagramSocket = await ports.shared.bind('/ip4/0.0.0.0/udp/0')
  const firstBytes: unknown[] = []
  datagrams.attach({ message: ([first]) => void firstBytes.push(first), closed: () => {} })
  const port = await ports.main(4)
  assert.equal(port.number, ipEndpointOf(datagrams.localAddress)?.port)
  assert.equal(await heardAt(port, Uint8Array.of(0x11, 0)), 42)
  assert.deepEqual(firstBytes, [0x11])
  await datagrams.close()
})

test('holes use the port of a listener for QUIC', { skip: noOpenssl }, async () => {
  await using listener = await opensslQuic().listen('/ip4/0.0.0.0/udp/0/quic-v1', () => {})
  await using ports = new HolePorts(udp(), () => listener.addresses)
  const port = await ports.main(4)
  assert.equal(port.number, ipEndpointOf(listener.addresses[0] ?? '')?.port)
  assert.equal(await heardAt(port), 42)
})
