// Runs in a network of its own, for roaming.e2e.test.ts: a client loses its address and gets
// another one while it talks to a server.

import { arrive, move, server } from '@myelin/fixtures/networks/moving-machine'
import { opensslQuic } from '@myelin/fixtures/transports/quic-engines'
import type { ByteStream } from '@myelin/transport'

arrive()

const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
const seen: string[] = []
const listener = await opensslQuic().listen(
  `/ip4/${server}/udp/0/quic-v1`,
  (stream: ByteStream) => {
    seen.push(stream.remoteAddress.split('/')[2] ?? '')
    stream.attach({ ...nothing, data: (chunk) => stream.write(chunk) })
  },
)
const stream = await opensslQuic().dial(listener.addresses[0] ?? '')
let [received, reach] = [0, () => {}]
stream.attach({
  ...nothing,
  data: (chunk) => {
    received += chunk.length
    if (received === 100_000) reach()
  },
})

async function echo(): Promise<void> {
  received = 0
  const whole = new Promise<void>((resolve) => {
    reach = resolve
  })
  stream.write(new Uint8Array(100_000))
  await whole
}

await echo()
move()
await echo()
console.log(seen.join())
process.exit()
