// The simulator of bounded meshes, beside what the benchmark has measured with whole agents.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Simulation } from '@myelin/testkit'
import { keptRuns } from '../bench/kept.ts'
import { openAuthority } from '../sim/bounded-mesh/authority.ts'
import { SimulatedMesh } from '../sim/bounded-mesh/mesh.ts'

const factorMax = 2
/** These are the times of the benchmark. */
const [settleMs, idleMs] = [480_000, 900_000]
const joinGapMs = 400

/** Returns the bytes to join in kB, and the idle traffic in B/s, for each member. */
async function simulate(members: number): Promise<Record<string, number>> {
  const simulation = new Simulation({ seed: 1 })
  const mesh = new SimulatedMesh(simulation, (await openAuthority(simulation.wallMs)).anchor)
  const sum = (of: (member: (typeof mesh.living)[number]) => number) =>
    mesh.living.reduce((all, member) => all + of(member), 0)
  mesh.startHubs(1)
  while (mesh.living.length < members) {
    mesh.join()
    simulation.advanceAtOnce(joinGapMs)
  }
  simulation.advanceAtOnce(settleMs)
  const settled = sum(({ bytes }) => bytes)
  const runMs = sum(({ bornMs }) => simulation.nowMs - bornMs)
  simulation.advanceAtOnce(idleMs)
  const idlePerMs = (sum(({ bytes }) => bytes) - settled) / members / idleMs
  return {
    'bytes to join': (settled - idlePerMs * runMs) / members / 1000,
    'idle traffic': idlePerMs * 1000,
  }
}

for (const members of [10, 30, 100, 300])
  test(`the simulator agrees with ${members} whole agents within a factor of two`, async (t) => {
    const rows = keptRuns('mesh').flatMap((run) => run.rows)
    for (const [what, simulated] of Object.entries(await simulate(members))) {
      const title = `whole agents, bounded view: ${what}, ${members} members`
      const measured = Number(rows.find(({ metric }) => metric === title)?.value)
      const factor = Math.max(simulated / measured, measured / simulated)
      t.diagnostic(`${what}: ${Math.round(simulated)} beside ${measured}, ${factor.toFixed(2)} ×`)
      assert.ok(factor <= factorMax, `${what}: ${simulated} beside ${measured}`)
    }
  })
