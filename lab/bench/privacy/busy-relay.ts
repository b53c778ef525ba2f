// An agent in a process of its own that is in the middle of a thousand onion routes, each of which has carried a cell
// there and back.

import { setTimeout as pause } from 'node:timers/promises'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { type RelayAgent, relayOf } from '../../../features/onion/src/feature/relay-agents.ts'
import type { Contest } from '../harness.ts'
import { circuitsAmong, createMember, hostOf, startMember } from './members.ts'

const callers = 10
/** Within the rate at which a relay takes the routes of one peer. */
const pauseMs = 60

interface RelayState {
  readonly routes: number
  readonly bytes: number
}

export function busyRelayContest(routes: number): Contest {
  const title = 'routes through one relay'
  return {
    title,
    roundsMax: 1,
    isCold: true,
    metrics: [
      { metric: title, unit: 'routes', goals: [{ atLeast: 1000 }] },
      { metric: 'memory of the relay for each', unit: 'kB' },
    ],
    contenders: [{ name: 'myelin', sample: () => fillRelay(routes) }],
  }
}

async function fillRelay(routes: number): Promise<number[]> {
  await using opened = new AsyncDisposableStack()
  const key = MeshKey.generate(systemRandom).toText()
  const relay = await startMember(opened, { key, doors: [] })
  const agents: NodeAgent[] = []
  for (let i = 0; i < callers; i += 1)
    agents.push(opened.use(await createMember({ key, doors: relay.addresses })))
  await eventually(() => agents.every(({ mesh }) => mesh?.members().length === callers), {
    withinMs: 120_000,
    everyMs: 100,
  })
  const before = await relay.child.ask<RelayState>('state')
  const building = agents.map(async (agent, i) => {
    const ids = [relay.id, (agents[(i + 1) % callers] as NodeAgent).id]
    const found = await Promise.all(ids.map((id) => relayOf(hostOf(agent), id)))
    const [first, last] = found as [RelayAgent, RelayAgent]
    const circuits = opened.use(circuitsAmong(agent, [first], 2))
    for (let built = 0; built < routes / callers; built += 1) {
      const circuit = await circuits.build({ last })
      await circuit.ask({ kind: 'fetch', data: new Uint8Array(32) }, 'failed')
      await pause(pauseMs)
    }
  })
  await Promise.all(building)
  const after = await relay.child.ask<RelayState>('state')
  return [after.routes, (after.bytes - before.bytes) / after.routes / 1000]
}
