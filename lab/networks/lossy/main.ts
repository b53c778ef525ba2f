// Transports over UDP on a bad link: a round trip of 20 ms through the proxy of `npm run lab -- impair`,
// which loses, reorders and repeats packets. Everything but the foreign stacks runs in this process.
//
//   npm run lab -- lossy           all parts
//   npm run lab -- lossy rates     the rate of one stream, for QUIC and for a stream through a hole
//   npm run lab -- lossy foreign   handshake and echo between our QUIC and aioquic and quic-go
//   npm run lab -- lossy trips     round trips until an agent that dials over QUIC has an answer

import assert from 'node:assert/strict'
import { type MakeQuic, opensslQuic, packageQuic } from '@myelin/fixtures/transports/quic-engines'
import * as foreign from '@myelin/fixtures/transports/quic-foreign'
import { createAgent } from '@myelin/node'
import { type ByteStream, quic, udpAddress } from '@myelin/transport'
import { median } from '../../bench/harness.ts'
import { datagramProxyTo } from '../wire.ts'
import { holePair, rateThrough } from './streams.ts'

type Link = Parameters<typeof datagramProxyTo>[1]
type Connect = (link: Link, open: AsyncDisposableStack) => Promise<[ByteStream, ByteStream]>

const rounds = 3
const times = { warmUpMs: 1_000, measuredMs: 2_000 }
const losses = [0, 0.01, 0.05, 0.1]
const quicAt = (port: number) => `/ip4/127.0.0.1/udp/${port}/quic-v1`
const portOf = ([address = '']: readonly string[]) => Number(address.split('/')[4])
const patient = { handshakeTimeoutMs: 60_000 }

const contenders: Readonly<Record<string, Connect>> = {
  'through a hole': throughHole,
  'QUIC, package': (...given) => overQuic(packageQuic, ...given),
  'QUIC, OpenSSL': (...given) => overQuic(opensslQuic, ...given),
}

const [part] = process.argv.slice(2)
const parts = { rates: compareRates, foreign: meetForeign, trips: countTrips }
for (const [name, run] of Object.entries(parts)) if ((part ?? name) === name) await run()

async function compareRates(): Promise<void> {
  const table: Record<string, Record<string, number>> = {}
  for (const loss of losses) {
    const rates = Object.keys(contenders).map((name) => ({ name, all: [] as number[] }))
    for (let round = 0; round < rounds; round += 1)
      for (const { name, all } of rates)
        all.push(await rateOf(contenders[name] as Connect, { delayMs: 10, loss }))
    const row = rates.map(({ name, all }) => [name, Number(median(all).toFixed(2))])
    table[`${100 * loss} % loss`] = Object.fromEntries(row)
  }
  console.log(`MB/s at a round trip of 20 ms, median of ${rounds} rounds`)
  console.table(table)
}

async function rateOf(connect: Connect, link: Link): Promise<number> {
  await using open = new AsyncDisposableStack()
  return await rateThrough(await connect(link, open), times)
}

async function overQuic(make: MakeQuic, ...[link, open]: Parameters<Connect>): ReturnType<Connect> {
  const { promise, resolve } = Promise.withResolvers<ByteStream>()
  const listener = open.use(await make(patient).listen(quicAt(0), resolve))
  const proxy = open.use(await datagramProxyTo(portOf(listener.addresses), link))
  return await Promise.all([make(patient).dial(quicAt(proxy.port)), promise])
}

function throughHole(...[link, open]: Parameters<Connect>): ReturnType<Connect> {
  return holePair(open, async (port) =>
    udpAddress('127.0.0.1', open.use(await datagramProxyTo(port, link)).port),
  )
}

async function meetForeign(): Promise<void> {
  for (const stack of foreign.foreignStacks) {
    if (stack.skip !== false) console.log(`${stack.name}: skipped: ${stack.skip}`)
    else for (const loss of losses.slice(1)) await echoBothWays(stack, loss)
  }
}

async function echoBothWays(stack: foreign.ForeignStack, loss: number): Promise<void> {
  const link = { delayMs: 5, jitterMs: 10, loss, duplication: 0.05 }
  await using listener = await opensslQuic(patient).listen(quicAt(0), foreign.echo)
  await using toUs = await datagramProxyTo(portOf(listener.addresses), link)
  assert.equal(await foreign.callFrom(stack, toUs.port), foreign.foreignBytes)
  await using server = await foreign.serveBy(stack)
  await using toThem = await datagramProxyTo(server.port, link)
  assert.ok(await foreign.isEchoed(await opensslQuic(patient).dial(quicAt(toThem.port))))
  console.log(`${stack.name}, ${100 * loss} % loss, reordered and repeated: echoed in both roles`)
}

/** The delay is so long that the work of the agents does not count. */
async function countTrips(): Promise<void> {
  const delayMs = 200
  const session = { earlyData: true }
  await using alice = await createAgent({ listen: [quicAt(0)], session })
  await using proxy = await datagramProxyTo(portOf(alice.addresses), { delayMs })
  const direct = quic()
  const delayed = { ...direct, dial: () => direct.dial(quicAt(proxy.port)) }
  await using bob = await createAgent({ session, transports: [delayed] })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  for (const isRepeatable of [false, true, false, true]) {
    await bob.disconnect(alice.id)
    const startMs = performance.now()
    await bob.request(alice.id, 'echo', Uint8Array.of(1), { isRepeatable })
    const trips = (performance.now() - startMs) / (2 * delayMs)
    console.log(`${isRepeatable ? 'with' : 'without'} early data: ${trips.toFixed(1)} round trips`)
  }
}
