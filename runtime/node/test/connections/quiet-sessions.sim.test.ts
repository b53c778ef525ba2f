// What waits in a session for longer than the pool keeps a quiet one. The caller cannot be called back.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, sleep } from '@myelin/base'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

const longMs = 2.5 * 3_600_000

interface Scene {
  readonly clock: Clock
  readonly caller: NodeAgent
  readonly hub: NodeAgent
  join(name: string): Promise<NodeAgent>
}

async function play(pool: CreateAgentOptions['pool'] & {}, story: (scene: Scene) => Promise<void>) {
  const simulation = new Simulation({ seed: 1 })
  await using agents = new AsyncDisposableStack()
  const start = async (name: string, listen: string[]) => {
    const agent = await createAgent({ ...simulation.host(name).ports, name, listen, pool })
    agents.defer(() => simulation.complete(agent.close({ drainMs: 0 }), 60_000, 'the end'))
    return agent
  }
  const run = async () => {
    const caller = await start('caller', [])
    const join = async (name: string) => {
      const other = await start(name, [`/memory/${name}.1`])
      await caller.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
      return other
    }
    await story({ caller, join, hub: await join('hub'), clock: simulation.host('hub').ports.clock })
  }
  await simulation.complete(run(), 4 * longMs, 'the story')
}

for (const sessionsMin of [0, 5])
  test(`a subscriber hears a rare publication, where the pool keeps ${sessionsMin} idle sessions`, () =>
    play({ sessionsMin }, async ({ clock, caller, hub }) => {
      const alarms = caller.topics.subscribe('alarms')
      await sleep(clock, longMs)
      await hub.topics.publish('alarms', 'fire', { type: 'json' })
      assert.equal((await alarms.next()).value?.payload, 'fire')
      alarms[Symbol.dispose]()
      using _own = caller.topics.subscribe('myelin/progress', () => {})
      await sleep(clock, longMs)
      assert.deepEqual(caller.peers(), [])
    }))

test('the session of a subscriber still makes room in a full pool', () =>
  play({ sessionsMin: 0, sessionsMax: 1 }, async ({ clock, caller, join }) => {
    using _alarms = caller.topics.subscribe('alarms', () => {})
    await sleep(clock, 1_000)
    const other = await join('other')
    assert.deepEqual(
      caller.peers().map(({ agent }) => agent),
      [other.id],
    )
  }))

test('a request and a stream that are quiet for hours outlast the renewal of their session', () =>
  play({}, async ({ clock, caller, hub }) => {
    hub.handle('json', () => sleep(clock, longMs).then(() => 'done'))
    hub.handleStream('echo', async (stream) => {
      for await (const chunk of stream) await stream.write(chunk)
      stream.finish()
    })
    const stream = await caller.stream(hub.id, 'echo')
    const answer = await caller.request(hub.id, 'json', 'work', { timeoutMs: 2 * longMs })
    assert.equal(answer.payload, 'done')
    await stream.write(Uint8Array.of(7))
    stream.finish()
    assert.deepEqual(await Array.fromAsync(stream, (chunk) => [...chunk]), [[7]])
  }))
