// Finds the members of a mesh in the DHT. Each member keeps its signed record there, and registers
// at a place that only members can compute. The peers found at that place are asked for their
// records, and whatever is unsigned is ignored.

import { type Clock, describeError, sleep } from '@myelin/base'
import { type AgentId, parseAgentId } from '@myelin/identity'
import type { Discovery, DiscoveryHost } from '@myelin/overlay'
import { agentRecordKey, decodeAgentRecord } from './agent-records.ts'
import {
  dhtAnswerMs,
  dhtLookMs,
  dhtLookSoonMs,
  dhtPutMs,
  dhtSightingMs,
  foundMax,
} from './limits.ts'
import { libp2pModules } from './optional-packages.ts'
import type { Swarm } from './swarm.ts'

const { CID } = libp2pModules().cid
const { create } = libp2pModules().digest

// The multicodec codes of raw bytes and of SHA-256.
const rawCode = 0x55
const sha256Code = 0x12

/** The node whose DHT is searched. */
export interface DhtNode {
  readonly agent: AgentId
  readonly swarm: Swarm
  readonly peers: readonly unknown[]
}

export function dhtDiscovery(node: DhtNode, clock: Clock): Discovery {
  return {
    name: 'dht',
    start: async (host) => {
      const stop = new AbortController()
      const { rendezvous } = host
      const place = rendezvous && CID.createV1(rawCode, create(sha256Code, rendezvous))
      const running = run({ node, clock, host, place, signal: stop.signal })
      return {
        // The DHT forgets a member that no longer renews its registration.
        [Symbol.asyncDispose]: async () => {
          stop.abort()
          await running
        },
      }
    },
  }
}

interface Search {
  readonly node: DhtNode
  readonly clock: Clock
  readonly host: DiscoveryHost
  readonly place: InstanceType<typeof CID> | undefined
  readonly signal: AbortSignal
}

async function run(search: Search): Promise<void> {
  const { node, clock, host, signal } = search
  let told = ''
  let toldMs = 0
  while (!signal.aborted) {
    let found = 0
    try {
      if (node.peers.length === 0)
        throw new Error('no libp2p peer is connected; add one to libp2p.bootstrap')
      const { addresses } = host.announcement()
      const nowMs = clock.monotonicMs()
      if (told !== addresses.join() || nowMs - toldMs >= dhtPutMs) {
        await announce(search)
        told = addresses.join()
        toldMs = nowMs
      }
      found = await look(search)
      host.state(undefined)
    } catch (error) {
      told = ''
      if (!signal.aborted) host.state(describeError(error))
    }
    await sleep(clock, found > 0 ? dhtLookMs : dhtLookSoonMs, signal).catch(() => {})
  }
}

async function announce({ node, host, place, signal }: Search): Promise<void> {
  const { agent, record } = host.announcement()
  const { contentRouting } = node.swarm
  const options = { signal: AbortSignal.any([signal, AbortSignal.timeout(dhtAnswerMs)]) }
  await contentRouting.put(agentRecordKey(agent), record.encoded, options)
  if (place !== undefined) await contentRouting.provide(place, options)
}

/** Returns how many members were found. */
async function look({ node, clock, host, place, signal }: Search): Promise<number> {
  if (place === undefined) return 0
  const { contentRouting } = node.swarm
  const options = { signal: AbortSignal.any([signal, AbortSignal.timeout(dhtAnswerMs)]) }
  const found = new Set<AgentId>()
  for await (const { id } of contentRouting.findProviders(place, options)) {
    const agent = parseAgentId(id.toString())
    if (!agent.ok || agent.value === node.agent || found.has(agent.value)) continue
    found.add(agent.value)
    if (found.size >= foundMax) break
  }
  for (const agent of found) {
    const key = agentRecordKey(agent)
    const value = await contentRouting.get(key, options).catch(() => undefined)
    const record = value && decodeAgentRecord(key, value, clock.wallMs())
    if (!record?.ok) found.delete(agent)
    else {
      const { addresses } = record.value
      host.seen({ agent, addresses, record: record.value, lifetimeMs: dhtSightingMs })
    }
  }
  return found.size
}
