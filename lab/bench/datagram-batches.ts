// Datagrams through the transport `udp`, with its calls for many packets and with node:dgram alone,
// which is what systems without these calls get. Sender and receiver are in this process, and the
// figure is datagrams in a second of its processor time, so other programs disturb it little.
//
//   npm run lab -- datagram-batches

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { silentLogger } from '@myelin/base'
import { type DatagramSocket, udp, udpAddress } from '@myelin/transport'
import { UdpDatagramSocket } from '../../packages/transport/src/udp/udp-socket.ts'
import { median } from './harness.ts'

const host = '127.0.0.1'
const rounds = 7
const bursts = 1_000
/** As many as the buffer of a socket holds by default, so that none is lost. */
const burst = 64

const batched = () => udp().bind(udpAddress(host, 0))

async function single(): Promise<DatagramSocket> {
  const socket = createSocket({ type: 'udp4', lookup: (name, _, found) => found(null, name, 4) })
  const listening = once(socket, 'listening')
  socket.bind(0, host)
  await listening
  return new UdpDatagramSocket(socket, {
    localAddress: udpAddress(host, socket.address().port),
    family: 4,
    datagramBytesMax: 1_200,
    sendQueueBytesMax: 2 ** 20,
    logger: silentLogger,
  })
}

async function rateOf(bind: () => Promise<DatagramSocket>, bytes: number): Promise<number> {
  const [sender, receiver] = [await bind(), await bind()]
  const datagram = new Uint8Array(bytes)
  let missing = 0
  let arrived = () => {}
  const message = ({ length }: Uint8Array) => {
    missing -= length
    if (missing === 0) arrived()
  }
  receiver.attach({ message, closed: () => {} })
  const before = process.cpuUsage()
  for (let sent = 0; sent < bursts; sent += 1) {
    missing = burst * bytes
    await new Promise<void>((resolve) => {
      arrived = resolve
      for (let i = 0; i < burst; i += 1) sender.send(datagram, receiver.localAddress)
    })
  }
  const { user, system } = process.cpuUsage(before)
  await Promise.all([sender.close(), receiver.close()])
  return (1e6 * bursts * burst) / (user + system)
}

for (const bytes of [64, 1_200]) {
  const [ours, plain]: [number[], number[]] = [[], []]
  for (let round = 0; round < rounds; round += 1) {
    ours.push(await rateOf(batched, bytes))
    plain.push(await rateOf(single, bytes))
  }
  const [a, b] = [ours, plain].map((rates) => Math.round(median(rates) / 1_000)) as [number, number]
  console.log(`${bytes} B: ${a},000/s in batches, ${b},000/s one by one: ${(a / b).toFixed(1)} ×`)
}
