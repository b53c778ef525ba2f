// The DHT. The others are nodes of js-libp2p in this process, over memory; each has found its neighbours as newcomers do.
// Whoever searches is a node of ours that has just come. The others' work is in the figures: they share its processor.

import { randomBytes, randomInt } from 'node:crypto'
import { identify } from '@libp2p/identify'
import { type KadDHT, kadDHT, passthroughMapper, type SingleKadDHT } from '@libp2p/kad-dht'
import { memory } from '@libp2p/memory'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { yamux } from '@libp2p/yamux'
import { sleep } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import { openP2PNode } from '@myelin/libp2p'
import { createLibp2p } from 'libp2p'
import { agentRecordKey, recordRules } from '../../../integrations/libp2p/src/agent-records.ts'
import { p2pDefaults } from '../../../integrations/libp2p/src/p2p-config.ts'
import { type Arena, median } from '../harness.ts'

export interface LookupAmounts {
  readonly nodes: number
  readonly lookups: number
  /** Between the start of who searches and its first search. */
  readonly quietMs: number
}

type Neighbour = Awaited<ReturnType<typeof openNeighbour>>

/** R273, R281. */
const bootstrapMsMax = 5_000
const lookupMsMax = 500
/** One bucket of the DHT. */
const knownWanted = 20
/** Of one that has just come, while the network grows. */
const knownAtFirst = 15
/** Whoever knows fewer after so long goes on with those: libp2p looks again only after minutes. */
const patienceMs = 6_000
const pollMs = 2
const connectionsMax = 1_000
let doors = 0

export function lookupArena({ nodes, lookups, quietMs }: LookupAmounts): Arena {
  const opened = new AsyncDisposableStack()
  let network: Promise<readonly Neighbour[]> | undefined
  const sample = async () => {
    network ??= openNetwork(opened, nodes)
    const neighbours = await network
    const any = () => neighbours[randomInt(neighbours.length)] as Neighbour
    const bootstrap = any().getMultiaddrs().map(String)
    const startMs = performance.now()
    await using node = await openSearcher(bootstrap)
    await tableOf(node.swarm.services.dht, Math.min(knownWanted, nodes))
    const bootstrapMs = performance.now() - startMs
    await sleep(clock, quietMs)
    const { peerRouting, contentRouting } = node.swarm
    const [found, read, hops]: [number[], number[], number[]] = [[], [], []]
    for (let i = 0; i < lookups; i += 1) {
      const { peerId } = any()
      found.push(await timed(() => peerRouting.findPeer(peerId, { useCache: false })))
      const key = await writeRecord(any())
      read.push(await timed(() => contentRouting.get(key)))
      hops.push(await hopsToNearest(node.swarm.services.dht))
    }
    return [bootstrapMs, median(found), median(read), Math.max(...hops)]
  }
  const title = `lookup in a DHT of ${nodes} nodes`
  const metric = (what: string, atMost: number) => ({
    metric: `${title}: ${what}`,
    unit: 'ms',
    goals: [{ atMost }],
  })
  const metrics = [
    metric('a newcomer starts and knows its neighbours', bootstrapMsMax),
    metric('an agent is found by its id', lookupMsMax),
    metric('the record of an agent is read', lookupMsMax),
    {
      metric: `${title}: hops to the node that is nearest to a key`,
      unit: 'hops',
      goals: [{ atMost: Math.ceil(Math.log2(nodes)) }],
    },
  ]
  return {
    contests: [{ title, metrics, contenders: [{ name: 'myelin', sample }], roundsMax: 3 }],
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

/** One after the other: a hundred that look for their neighbours at once take a minute. */
async function openNetwork(
  opened: AsyncDisposableStack,
  count: number,
): Promise<readonly Neighbour[]> {
  const nodes: Neighbour[] = []
  for (let i = 0; i < count; i += 1) {
    const node = await openNeighbour()
    opened.defer(async () => await node.stop())
    const door = nodes[Math.floor(i / 3)]
    if (door !== undefined) await node.dial(door.getMultiaddrs())
    await tableOf(node.services.dht, Math.min(knownAtFirst, i))
    nodes.push(node)
  }
  return nodes
}

const openNeighbour = () =>
  createLibp2p({
    addresses: { listen: [nextDoor()] },
    transports: [memory()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false },
    connectionManager: { inboundConnectionThreshold: connectionsMax },
    services: {
      identify: identify(),
      ping: ping(),
      dht: kadDHT({
        protocol: p2pDefaults.dhtProtocol,
        clientMode: false,
        initialQuerySelfInterval: 1,
        peerInfoMapper: passthroughMapper,
        ...recordRules(clock),
      }),
    },
  })

const openSearcher = (bootstrap: readonly string[]) =>
  openP2PNode(
    { keys: AgentKeys.generate(random), clock, random, transports: [memory()] },
    { listenAddresses: [nextDoor()], relay: false, bootstrap },
  )

function nextDoor(): string {
  doors += 1
  return `/memory/bench-dht-${doors}`
}

async function tableOf(dht: KadDHT, known: number): Promise<void> {
  const { routingTable } = dht as SingleKadDHT
  const endMs = performance.now() + patienceMs
  while (routingTable.size < known && performance.now() < endMs) await sleep(clock, pollMs)
}

/** As an agent does that can be found; gives the key. */
async function writeRecord({ contentRouting }: Neighbour): Promise<Uint8Array> {
  const keys = AgentKeys.generate(random)
  const staticKey = keys.staticKey.publicKey
  const record = createPeerRecord(keys, { sequence: 1, nowMs: clock.wallMs(), staticKey })
  const key = agentRecordKey(keys.agent)
  await contentRouting.put(key, record.encoded)
  return key
}

/** A node of the own table is one hop away, and one that it names two. */
async function hopsToNearest(dht: KadDHT): Promise<number> {
  const hops = new Map<string, number>()
  for await (const event of dht.getClosestPeers(randomBytes(32))) {
    if (event.name === 'SEND_QUERY' && !hops.has(`${event.to}`)) hops.set(`${event.to}`, 1)
    if (event.name === 'FINAL_PEER') return hops.get(`${event.peer.id}`) ?? Number.NaN
    if (event.name !== 'PEER_RESPONSE') continue
    const next = (hops.get(`${event.from}`) ?? 1) + 1
    for (const { id } of event.closer) if (!hops.has(`${id}`)) hops.set(`${id}`, next)
  }
  throw new Error('the lookup has found no node')
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}
