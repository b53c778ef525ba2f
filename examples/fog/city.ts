// An evening in two quarters with three phones each, on a simulated clock and network. The same seed gives the same evening.

import { createAgent, type NodeAgent } from 'myelin'
import { sleep } from 'myelin/base'
import { MeshKey } from 'myelin/identity'
import { Simulation } from 'myelin/simulation'
import {
  askNoise,
  beaconName,
  cloudName,
  measureNoise,
  memberOf,
  type Shape,
  speakForQuarter,
} from './fog.ts'

/** What the phones hear, in decibels. */
const quarters = { north: [52, 55, 58], south: [70, 71, 78] } as const
const patienceMs = 120_000

export interface Evening {
  /** What the cloud hears from the beacons, by their names. */
  readonly noise: ReadonlyMap<string, number>
  /** What a phone in the south hears from one in the north, and through whom. */
  readonly far: { readonly decibels: number | undefined; readonly by: string | undefined }
}

export async function evening(topology: Shape, seed = 1): Promise<Evening> {
  const simulation = new Simulation({ seed, link: { delayMs: 20, jitterMs: 10 } })
  const city = { topology, key: MeshKey.generate(simulation.random('key')).toText() }
  const agents: NodeAgent[] = []
  const open = async (name: string, { door = '', isHidden = false } = {}) => {
    const host = name.replaceAll('/', '-')
    // Phones listen nowhere: like all behind a router, they can call and cannot be called.
    const listen = isHidden ? [] : [`/memory/${host}.1`]
    const { ports } = simulation.host(host)
    const agent = await createAgent({ ...memberOf(city, name, door), ...ports, listen })
    agents.push(agent)
    return agent
  }
  const live = async (): Promise<Evening> => {
    const cloud = await open(cloudName)
    for (const [quarter, heard] of Object.entries(quarters)) {
      const beacon = await open(beaconName(quarter), { door: cloud.addresses[0] ?? '' })
      speakForQuarter(beacon)
      for (const [i, decibels] of heard.entries()) {
        const door = beacon.addresses[0] ?? ''
        const phone = await open(`city/${quarter}/phone-${i + 1}`, { door, isHidden: true })
        measureNoise(phone, () => decibels)
      }
    }
    while (!agents.every((agent) => hasWays(agent, agents)))
      await sleep(simulation.host('watch').ports.clock, 100)

    const noise = await askNoise(cloud, (name) => name.endsWith('/beacon'))
    const [near, far] = [agents.at(-1), agents[2]] as [NodeAgent, NodeAgent]
    const heard = await askNoise(near, (name) => name === far.name)
    const by = near.mesh?.topology.route(far.id)?.by
    const way = agents.find(({ id }) => id === by)?.name
    await Promise.all(agents.map((agent) => agent.close({ drainMs: 0 })))
    return { noise, far: { decibels: heard.get(far.name), by: way } }
  }
  return await simulation.complete(live(), patienceMs, 'the evening')
}

/** Knows how to reach all others. */
function hasWays({ id, mesh }: NodeAgent, agents: readonly NodeAgent[]): boolean {
  return agents.every((other) => other.id === id || mesh?.topology.route(other.id) !== undefined)
}

if (import.meta.main) {
  const topology = (process.argv[2] ?? 'hierarchical') as Shape
  const { noise, far } = await evening(topology)
  for (const [beacon, decibels] of noise) console.log(`${beacon}: ${decibels} dB`)
  console.log(`a phone in the south hears ${far.decibels} dB from the north, by way of ${far.by}`)
}
