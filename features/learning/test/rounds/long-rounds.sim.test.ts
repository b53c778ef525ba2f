// Trainings whose rounds last longer than a quiet session does in the pool. Those who join cannot be called back.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, silentLogger, sleep } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { Coordinator } from '@myelin/fabric'
import { publicKeyOf } from '@myelin/identity'
import {
  createNetwork,
  RemoteStage,
  runSecondServer,
  SeededRandom,
  serveStages,
  splitWeights,
  trainByGossip,
} from '@myelin/learning'
import { joinSession, runSession } from '@myelin/learning/devices'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'
import { findSecondServer } from '../../src/digits/halved-updates.ts'
import { runTableCoordinator } from '../../src/tables/training/table-coordinator.ts'
import { runTableWorker } from '../../src/tables/training/table-worker.ts'
import { charged } from '../devices/scene.ts'
import { madeUp } from '../tables/training/sites.ts'

/** A minute stands for the hour of the defaults. */
const pool = { idleMs: 20_000, lifetimeMs: 60_000, checkMs: 5_000 }
const longMs = 150_000

interface Stage {
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Starts an agent that joins these others. */
  start(name: string, joins?: readonly NodeAgent[], listens?: boolean): Promise<NodeAgent>
  partsOf(agent: NodeAgent): ReturnType<typeof partsOf>
}

function partsOf(simulation: Simulation, agent: NodeAgent, signal: AbortSignal) {
  const { clock, random } = simulation.host(agent.name).ports
  const signer = { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
  return { agent, clock, random, signal, signer, logger: silentLogger }
}

async function play(story: (stage: Stage) => Promise<void>): Promise<void> {
  const simulation = new Simulation({ seed: 1, link: { delayMs: 5, jitterMs: 5 } })
  const [agents, over] = [[] as NodeAgent[], new AbortController()]
  const start: Stage['start'] = async (name, joins = [], listens = joins.length === 0) => {
    const { ports } = simulation.host(name)
    const listen = listens ? [`/memory/${name}.1`] : []
    const agent = await createAgent({ ...ports, name, listen, logger: silentLogger, pool })
    agents.push(agent)
    for (const other of joins)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    return agent
  }
  const { signal } = over
  const { clock } = simulation.host('hub').ports
  const told = story({ clock, signal, start, partsOf: (one) => partsOf(simulation, one, signal) })
  const close = () => {
    over.abort()
    return Promise.all(agents.map((agent) => agent.close({ drainMs: 0 })))
  }
  await simulation.complete(told.finally(close), 7_200_000, 'the training')
}

test('a device that waits long for the others is called to the next round', () =>
  play(async ({ start, partsOf }) => {
    const hub = await start('hub')
    const roleOf = (agent: NodeAgent) => {
      const { clock, random, signal } = partsOf(agent)
      return { clock, random, signal, sessionId: 'long', coordinator: hub.id }
    }
    const devices = [0, longMs].map(async (takesMs) => {
      const agent = await start(`device-${takesMs}`, [hub])
      const role = roleOf(agent)
      const train = async (weights: Float32Array) => {
        await sleep(role.clock, takesMs)
        return { weights: weights.map((weight) => weight + 1), examples: 1 }
      }
      return await joinSession(agent, { ...role, train, device: () => charged })
    })
    const both = { targetParticipants: 2, minParticipants: 2 }
    const terms = { ...both, weights: new Float32Array(1), roundTimeoutSec: 400, maxRounds: 2 }
    const ends = await Promise.all([runSession(hub, { ...roleOf(hub), ...terms }), ...devices])
    for (const { weights } of ends) assert.deepEqual(weights, Float32Array.of(2))
  }))

test('a second server stays registered through a long round', () =>
  play(async ({ clock, start, partsOf }) => {
    const hub = await start('hub')
    using coordinator = new Coordinator(partsOf(hub))
    const { promise, resolve: onReady } = Promise.withResolvers<void>()
    void runSecondServer({ ...partsOf(await start('second', [hub])), coordinator: hub.id, onReady })
    await promise
    for (let ms = 0; ms < longMs; ms += 250) {
      assert.ok(findSecondServer(coordinator), `it is away after ${ms} ms`)
      await sleep(clock, 250)
    }
  }))

test('members of a gossip that train for long all count, also one that cannot be called', () =>
  play(async ({ start, partsOf }) => {
    const agents: NodeAgent[] = []
    for (const name of ['hub', 'b', 'c', 'd']) agents.push(await start(name, agents, name !== 'd'))
    const terms = { members: agents.map(({ id }) => id), liars: 1, rounds: 2 }
    const training = agents.map((agent, at) => {
      const { clock, signal } = partsOf(agent)
      const train = async (weights: Float32Array) => {
        await sleep(clock, longMs + 5_000 * at)
        return weights.map((weight) => weight + 1)
      }
      return trainByGossip(agent, { ...terms, weights: new Float32Array(1), train, clock, signal })
    })
    for (const outcome of await Promise.all(training))
      assert.deepEqual(outcome, { weights: Float32Array.of(2), missing: [] })
  }))

test('a stage keeps its layer while its owner pauses', () =>
  play(async ({ clock, start }) => {
    const hub = await start('hub')
    using _stages = serveStages(hub, { learningRate: 0.1, parts: 1 })
    const owner = await start('owner', [hub])
    const weights = splitWeights(createNetwork([2, 2], new SeededRandom(1)))[0]!
    const stage = new RemoteStage({ agent: owner, servers: [hub.id], layer: 0, weights })
    await stage.forward(Float32Array.of(1, 2))
    await sleep(clock, longMs)
    assert.deepEqual(owner.peers(), [])
    await stage.backward(Float32Array.of(1, 1))
    assert.notDeepEqual(await stage.weights(), weights)
  }))

for (const isPrivate of [false, true])
  test(`sites ${isPrivate ? 'with' : 'without'} masks outlast a long computation and a reset in it`, () =>
    play(async ({ start, partsOf }) => {
      const hub = await start('hub')
      const sites = ['a', 'b', 'c'].map(async (name) => {
        const parts = partsOf(await start(name, [hub]))
        const table = madeUp(name, 200, (random) => ({ x: random.unit(), y: random.unit() }))
        let pausesLeft = name === 'a' ? 1 : 0
        const pause = async () => {
          if (pausesLeft-- <= 0) return
          await sleep(parts.clock, longMs)
          await parts.agent.disconnect(hub.id)
          await sleep(parts.clock, longMs)
          hasPaused = true
        }
        const options = { name, table, isPrivate, pause, patienceMs: 600_000 }
        return await runTableWorker({ ...parts, ...options, coordinator: hub.id })
      })
      let hasPaused = false
      const plan = {
        sites: 3,
        rounds: 2,
        seed: 1,
        target: 'y',
        ignore: [],
        categorical: [],
        isPrivate,
      }
      const [{ report }] = await Promise.all([
        runTableCoordinator({
          ...partsOf(hub),
          plan,
          store: memoryStore(),
          patienceMs: 600_000,
          gatherMs: 30_000,
          ownSites: 0,
          tell() {},
          onNote() {},
        }),
        ...sites,
      ])
      assert.ok(hasPaused)
      assert.doesNotMatch(report.notes.join(), /left out|without/)
    }))
