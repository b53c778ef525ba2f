// What a member of a mesh does while it has nothing to do.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '@myelin/base'
import { bootMember, knows, patienceMs } from '@myelin/fixtures/agents/mesh-scene'
import { createAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

test('a member that is alone runs a few timers in a minute, also after another has come and gone', async () => {
  const simulation = new Simulation({ seed: 1 })
  const { clock: inner, random, store, transports } = simulation.host('ann').ports
  let fired = 0
  const clock: Clock = {
    wallMs: () => inner.wallMs(),
    monotonicMs: () => inner.monotonicMs(),
    defer: (callback) => inner.defer(callback),
    setTimer: (delayMs, callback, options) => {
      const counted = () => {
        fired += 1
        callback()
      }
      return inner.setTimer(delayMs, counted, options)
    },
  }
  const ports = { clock, random, store, transports }
  const options = { name: 'ann', listen: ['/memory/ann.1'], mesh: { isOn: true }, ...ports }
  const ann = await simulation.complete(createAgent(options), patienceMs, 'the boot')
  const timersInMinute = async () => {
    await simulation.advance(120_000)
    fired = 0
    await simulation.advance(60_000)
    return fired
  }
  const alone = await timersInMinute()
  assert.ok(alone <= 10, `${alone} timers`)

  const ben = await bootMember(simulation, 'ben')
  const entry = { roles: ['member'], source: 'manual', addedMs: 0 } as const
  const trusting = [
    ann.trust.add({ ...entry, agent: ben.id }),
    ben.trust.add({ ...entry, agent: ann.id }),
  ]
  await simulation.complete(Promise.all(trusting), patienceMs, 'the trust')
  ben.mesh?.join(ann.addresses)
  assert.ok(await simulation.until(() => knows(ann, 1), 10_000))
  assert.ok((await timersInMinute()) >= 60, 'it watches its neighbour')

  await simulation.complete(ben.close(), patienceMs, 'the end')
  const again = await timersInMinute()
  assert.ok(again <= 10, `${again} timers`)
  await simulation.complete(ann.close(), patienceMs, 'the end')
})
