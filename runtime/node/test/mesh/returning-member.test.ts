// A member that was refused or cut off for a while is back as soon as it can answer. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

interface Scene {
  readonly simulation: Simulation
  readonly ann: NodeAgent
  readonly ben: NodeAgent
}

const absences: Record<string, (scene: Scene, ms: number) => Promise<unknown>> = {
  'a narrow role': async ({ simulation, ann, ben }, ms) => {
    const give = (role: string) =>
      simulation.complete(ann.trust.add({ agent: ben.id, roles: [role] }), patienceMs, 'a role')
    await give('relay')
    await simulation.advance(ms)
    await give('member')
  },
  'a partition and a new session': async ({ simulation, ann, ben }, ms) => {
    simulation.network.cut('ann', 'ben')
    await simulation.advance(ms)
    simulation.network.healAll()
    await simulation.complete(ben.connect(ann.id), patienceMs, 'a session')
  },
}

for (const [cause, beAway] of Object.entries(absences))
  for (const view of ['full', 'bounded'] as const)
    for (const seconds of [8, 45, 200])
      test(`broadcasts arrive after ${cause}, for ${seconds} s with a ${view} view`, async () => {
        const simulation = new Simulation({ seed: seconds })
        const options = () => ({ mesh: { isOn: true, view } })
        const agents = await privateSwarm(simulation, { names: ['ann', 'ben'], options })
        const [ann, ben] = [...agents.values()] as [NodeAgent, NodeAgent]
        const received: unknown[] = []
        for (const agent of [ann, ben])
          agent.handle('json', ({ payload }) => void received.push(payload))
        await simulation.advance(5000)
        await beAway({ simulation, ann, ben }, seconds * 1000)
        await simulation.advance(2000)
        for (const agent of [ann, ben]) void agent.mesh?.broadcast('json', agent.name)
        await simulation.advance(3000)
        assert.deepEqual(received.sort(), ['ann', 'ben'])
      })
