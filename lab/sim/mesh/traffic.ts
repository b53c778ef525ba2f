// The bytes that a member of a mesh with the full view sends, in the simulator: membership and gossip,
// with the costs of their sessions. The steps are those of lab/bench/mesh/whole/mesh-process.ts, and
// that bench compares the two.

import { encodeOffer, offerOf } from '@myelin/overlay'
import { Simulation } from '@myelin/testkit'
import { meshWholeMax } from '../../../packages/overlay/src/topology/limits.ts'
import type { ClusterMember } from './member-cluster.ts'
import { WireMeter } from './wire-meter.ts'
import { fullWorld } from './world.ts'

export interface TrafficTimes {
  /** Between two starts. */
  readonly startMs: number
  /** From complete lists until the mesh counts as settled. */
  readonly settleMs: number
  /** How long the idle traffic is measured after that. */
  readonly idleMs: number
}

export interface TrafficRun extends TrafficTimes {
  readonly hosts: number
  readonly seed: number
  readonly link: { readonly delayMs: number; readonly jitterMs: number; readonly loss: number }
}

/** Of one member, on average. */
export interface Traffic {
  /** Everything until the mesh has settled, less the idle traffic for the time that it has run. */
  readonly joinBytes: number
  readonly idleBytesPerSecond: number
}

export const trafficTimes: TrafficTimes = { startMs: 250, settleMs: 30_000, idleMs: 60_000 }
const patienceMs = 600_000

export async function measureTraffic(run: TrafficRun): Promise<Traffic> {
  const { hosts, seed, link, startMs, settleMs, idleMs } = run
  const simulation = new Simulation({ seed, link })
  const meter = new WireMeter(simulation)
  const { members, gossip, enter } = fullWorld(simulation, { hasDoors: false })
  members.onSend = (from, to, bytes) => meter.send(from, to, bytes)
  gossip.onSend = members.onSend
  // As much as a whole agent announces.
  members.describe = (_name, agent) => ({
    addresses: ['/ip4/127.0.0.1/tcp/40000', `/tunnel/p2p/${agent}`],
    topics: [encodeOffer(offerOf({}, simulation.wallMs))],
  })
  for (let i = 0; i < hosts; i += 1) {
    enter()
    await simulation.advance(startMs / 2)
    connectNewest(members.living, meter)
    await simulation.advance(startMs / 2)
  }
  while (!members.isAgreed()) {
    if (simulation.nowMs > hosts * startMs + patienceMs) throw new Error('the mesh does not form')
    // A link with loss may have dropped a greeting, which a session would not.
    const [hub, ...others] = members.living
    for (const { membership } of others)
      if (hub && membership.living === 0) membership.greet(hub.keys.agent)
    await simulation.advance(startMs)
  }
  await simulation.advance(settleMs)
  const sentBytes = meter.read()
  const runMs = simulation.nowMs - (startMs * (hosts - 1)) / 2
  await simulation.advance(idleMs)
  const idleBytesPerMs = (meter.read() - sentBytes) / hosts / idleMs
  return {
    joinBytes: Math.round(sentBytes / hosts - idleBytesPerMs * runMs),
    idleBytesPerSecond: Math.round(idleBytesPerMs * 1000),
  }
}

/** As with the method bootstrap: it connects to the first member, and the two greet each other. */
function connectNewest(all: readonly ClusterMember[], meter: WireMeter): void {
  const [others, newest] = [all.slice(0, -1), all.at(-1)]
  const [hub] = others
  if (hub === undefined || newest === undefined) return
  newest.membership.greet(hub.keys.agent)
  hub.membership.greet(newest.keys.agent)
  // The topology of a small mesh has a session between any two members.
  if (all.length <= meshWholeMax)
    for (const other of others) meter.connect(newest.keys.agent, other.keys.agent)
}
