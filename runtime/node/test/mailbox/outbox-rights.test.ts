// Mail that waits in the outbox is judged again when it leaves. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Name, patienceMs, privateSwarm } from '@myelin/fixtures/agents/private-swarm'
import { defaultPolicy } from '@myelin/guard'
import type { NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const byte = Uint8Array.of(1)

/** Cem can reach Ben only as `path` says, and nobody until `open` is called. Ann is their relay. */
async function apart(path: 'direct' | 'relay') {
  const simulation = new Simulation({ seed: 1 })
  const agents = await privateSwarm(simulation, {
    names: ['ann', 'ben', 'cem'],
    options: (name, _clock, before) => ({
      policy: { ...defaultPolicy, reader: { sends: ['*'], receives: ['echo', 'mesh-*'] } },
      relay: name === 'ann' ? { isOn: true } : { use: before.get('ann')?.addresses ?? [] },
    }),
  })
  const [ben, cem] = [agents.get('ben'), agents.get('cem')] as [NodeAgent, NodeAgent]
  const complete = <Value>(work: Promise<Value>) => simulation.complete(work, patienceMs, 'it')
  const wait = () => simulation.until(() => false, 120_000)
  const got: string[] = []
  for (const type of ['data', 'echo']) ben.handle(type, () => void got.push(type))
  await complete(cem.sessions.ping(ben.id))
  const line = (change: 'cut' | 'heal', other: Name) => {
    simulation.network[change]('cem', other)
    simulation.network[change](other, 'cem')
  }
  for (const other of ['ann', 'ben'] as const) line('cut', other)
  await wait()
  for (const type of ['echo', 'data', 'data', 'echo'])
    await complete(cem.mail.send(ben.id, type, byte, { receipt: 'none', path }))
  const open = async () => {
    line('heal', path === 'direct' ? 'ben' : 'ann')
    await wait()
  }
  return { ben, cem, got, complete, open }
}

for (const path of ['direct', 'relay'] as const) {
  test(`mail does not leave for a peer that has lost the right to it: ${path}`, slow, async () => {
    const { ben, cem, got, complete, open } = await apart(path)
    await complete(
      cem.trust.add({ agent: ben.id, roles: ['reader'], source: 'manual', addedMs: 0 }),
    )
    await open()
    assert.deepEqual(got, ['echo', 'echo'])
    assert.equal(cem.mail.box.deadLetters().length, 2)
  })

  test(`mail does not leave for a peer that was removed: ${path}`, slow, async () => {
    const { ben, cem, got, complete, open } = await apart(path)
    await complete(cem.trust.remove(ben.id))
    await open()
    assert.deepEqual(got, [])
  })
}
