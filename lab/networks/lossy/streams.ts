// Streams for measurements: a pair through a hole, and a writer that keeps one full.

import { kib, sleep } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { HolePorts } from '@myelin/nat'
import { type ByteStream, udp } from '@myelin/transport'
import { Hole } from '../../../features/nat/src/hole.ts'
import { holeStream } from '../../../features/nat/src/hole-stream.ts'

/** `addressOf` returns the address by which the first stream reaches the port of the second. */
export async function holePair(
  open: AsyncDisposableStack,
  addressOf: (port: number) => Promise<string>,
): Promise<[ByteStream, ByteStream]> {
  const ports = open.use(new HolePorts(udp(), () => []))
  const [secret, ...ends] = [new Uint8Array(32), await ports.spare(4), await ports.spare(4)]
  random.fill(secret)
  const [near, far] = ends.map(
    (port, index) =>
      new Hole({ secret: secret.slice(), isInitiator: index === 0, port, clock, random }),
  ) as [Hole, Hole]
  const address = await addressOf(ends[1].number)
  while (near.path === undefined) {
    near.probe(address)
    await sleep(clock, 50)
  }
  const writer = holeStream(near, clock)
  await far.opened
  return [writer, holeStream(far, clock)]
}

/** Writes as fast as the first stream takes it, and returns the MB/s that the second one gets. */
export async function rateThrough(
  [writer, reader]: readonly [ByteStream, ByteStream],
  { warmUpMs, measuredMs }: { readonly warmUpMs: number; readonly measuredMs: number },
): Promise<number> {
  const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
  const chunk = random.fill(new Uint8Array(64 * kib))
  const fill = () => {
    while (writer.write(chunk.slice())) {}
  }
  let bytes = 0
  const data = ({ length }: Uint8Array) => {
    bytes += length
  }
  reader.attach({ ...nothing, data })
  writer.attach({ ...nothing, drain: fill })
  fill()
  await sleep(clock, warmUpMs)
  const [before, startMs] = [bytes, performance.now()]
  await sleep(clock, measuredMs)
  for (const stream of [writer, reader]) stream.destroy()
  return (bytes - before) / (performance.now() - startMs) / 1_000
}
