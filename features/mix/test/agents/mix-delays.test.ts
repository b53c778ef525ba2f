// Mixes that draw their delays by lot, and those who check them. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '@myelin/base'
import { type Name, patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import type { NodeAgent } from '@myelin/node'
import { Simulation, verifies } from '@myelin/testkit'

const meanMs = 400

/** Lets long timers end after half of their time. */
function hasty(clock: Clock): Clock {
  return {
    wallMs: () => clock.wallMs(),
    monotonicMs: () => clock.monotonicMs(),
    defer: (run) => clock.defer(run),
    setTimer: (delayMs, run) => clock.setTimer(delayMs > 100 ? delayMs / 2 : delayMs, run),
  }
}

async function swarm(simulation: Simulation) {
  const mix = { drawsDelays: true, delayMs: meanMs }
  const agents = await privateSwarm(simulation, {
    names: ['ann', 'ben', 'cem', 'dia'],
    options: (name, clock) => {
      if (name === 'ben') return { mix }
      return name === 'cem' ? { mix, clock: hasty(clock) } : {}
    },
  })
  const audit = (of: Name) => {
    const [ann, other] = [agents.get('ann'), agents.get(of)] as [NodeAgent, NodeAgent]
    const checked = ann.network.mix?.audit(other.id) as Promise<unknown>
    return simulation.complete(checked, patienceMs, 'the check') as ReturnType<
      NonNullable<NodeAgent['network']['mix']>['audit']
    >
  }
  return { agents, audit }
}

test('an agent that draws its delays can prove that it keeps to them', {
  tags: ['slow'],
}, async () => {
  verifies('R217')
  const simulation = new Simulation({ seed: 11 })
  const { audit } = await swarm(simulation)
  const kept = await audit('ben')
  assert.deepEqual(
    { ...kept, lateMs: 0 },
    {
      isKept: true,
      packets: 20,
      lost: 0,
      meanMs,
      lateMs: 0,
      earlyMs: 0,
    },
  )
  assert.ok(kept.lateMs > 0 && kept.lateMs < 100, `${kept.lateMs} ms`)
  const hurried = await audit('cem')
  assert.equal(hurried.isKept, false)
  assert.ok(hurried.earlyMs > 50, `${hurried.earlyMs} ms`)
  await assert.rejects(audit('dia'), { code: 'NODE_PEER' })
})
