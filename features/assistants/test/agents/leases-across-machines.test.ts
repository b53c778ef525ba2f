// Leases among several machines: those that do not know each other, are away, or share a cluster.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { Assistant } from '@myelin/assistants'
import { utf8Encode } from '@myelin/base'
import { callTool, openAgent, openLaptop } from '@myelin/fixtures/assistants/assistants-scene'
import type { CreateAgentOptions } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { leaseRecordKey } from '../../src/feature/leases/cluster-leases.ts'

const slow = { tags: ['slow'] }
const forMs = 60_000

async function openMachine(t: TestContext, name: string, options: CreateAgentOptions = {}) {
  const agent = await openAgent(t, { name, ...options })
  const coder = await agent.assistants.join({ name: 'coder', client: 'kit', project: 'shop' })
  return { agent, coder, human: await agent.assistants.human() }
}

type Machine = Awaited<ReturnType<typeof openMachine>>

/** The two trust each other, and their owners accept each other. */
async function introduce(a: Machine, b: Machine) {
  await b.agent.join(await a.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const pairs = [
    [a, b],
    [b, a],
  ] as const
  for (const [here, there] of pairs) {
    const { ownerId } = await eventually(async () =>
      (await here.human.overview()).machines.find(({ agent }) => agent === there.agent.id),
    )
    await here.human.decide(ownerId, true)
  }
  for (const [here, there] of pairs)
    await eventually(async () =>
      (await here.coder.who()).some(({ id, project }) => id === there.coder.id && project !== ''),
    )
}

const take = (coder: Assistant, pattern: string) => coder.lease({ pattern, forMs })

async function closed(machine: Machine, seenFrom: Machine) {
  await machine.agent.close({ drainMs: 0 })
  await eventually(() => seenFrom.agent.peers().every(({ agent }) => agent !== machine.agent.id))
}

test('the tool tells own leases from those of others, and says "Released." only if one has ended', async (t) => {
  const { agent, coder } = await openLaptop(t)
  const other = await agent.assistants.join({ name: 'other', client: 'kit', project: 'shop' })
  for (const path of ['src/api/**', 'src/db/a.ts', 'srcs']) await callTool(coder, 'lease', { path })
  await callTool(other, 'lease', { path: 'docs' })
  const patterns = async () => (await coder.leases()).leases.map(({ pattern }) => pattern)
  const release = (who: Assistant, path?: string) => callTool(who, 'lease', { path, release: true })

  assert.match(await callTool(other, 'lease'), /^Yours:\ndocs · .*\nReserved by others:\nsrc\/api/)
  assert.match(
    await release(other, 'src/api/**'),
    /^Nothing was released.*\nReserved by others:\nsrc\/api/,
  )
  assert.match(
    await release(coder, 'src/api/a.ts'),
    /^Nothing was released.*\nStill yours:\nsrc\/api/,
  )
  await assert.rejects(release(coder), /nothing was changed/)
  assert.equal((await patterns()).length, 4)

  assert.match(await release(coder, 'src/api'), /^Released\.\nsrc\/api\S*\nKept/)
  assert.match(await release(coder, 'src'), /^Released\.\nsrc\/db\/a\.ts\nKept/)
  assert.deepEqual(await patterns(), ['docs', 'srcs'])
  assert.match(await release(coder, '**'), /^Released\.\nsrcs\nReserved by others:\ndocs/)
})

test('a folder is handed over in either spelling, and a part of it is not', async (t) => {
  const { agent, coder } = await openLaptop(t)
  const other = await agent.assistants.join({ name: 'other', client: 'kit', project: 'shop' })
  await callTool(coder, 'lease', { path: 'src/api/**' })
  const hand = (path: string) => callTool(coder, 'lease', { path, hand_to: 'other' })
  assert.match(await hand('src/api/a.ts'), /^Yours, .*\nsrc\/api.*\nNothing was handed over/)
  assert.match(await hand('src/api'), /^Reserved\..*has not been told/s)
  const { leases } = await coder.leases()
  assert.deepEqual(
    leases.map(({ holder }) => holder),
    [other.id],
  )
})

test('a machine that waits to be added to a cluster gets leases', async (t) => {
  const { agent, coder } = await openLaptop(t)
  await agent.cluster.start([])
  assert.equal((await take(coder, 'src')).isHeld, true)
  assert.equal((await coder.leases()).note, undefined)
})

test('two machines that know only a third one do not get the same lease', slow, async (t) => {
  const [left, middle, right] = await Promise.all([
    openMachine(t, 'left'),
    openMachine(t, 'middle'),
    openMachine(t, 'right'),
  ])
  await Promise.all([introduce(middle, left), introduce(middle, right)])
  // The one in the middle keeps nothing of this project, so each side asks itself.
  const join = ({ agent }: Machine) => agent.assistants.join({ client: 'kit', project: 'lib' })
  const sides = await Promise.all([join(left), join(right)])
  const paths = ['a', 'b', 'c', 'd', 'e', 'f']
  const outcomes = await Promise.all(
    paths.map((path) => Promise.all(sides.map((one) => take(one, path)))),
  )
  for (const pair of outcomes) assert.ok(!pair.every(({ isHeld }) => isHeld))
  assert.equal((await take(sides[0], 'g')).isHeld, true)
  assert.equal((await take(sides[1], 'g/h')).isHeld, false)
  const own = (await sides[1].leases()).leases.filter(({ holder }) => holder === sides[1].id)
  assert.deepEqual(
    own.map(({ pattern }) => pattern),
    paths.filter((_, at) => outcomes[at]?.[1]?.isHeld),
    'a lease that was refused is not kept',
  )

  await closed(left, middle)
  assert.match((await take(sides[1], 'z')).note ?? '', /leases of machines that only middle knows/)
})

test('an answer names the machine whose leases cannot be seen', slow, async (t) => {
  const [laptop, server] = await Promise.all([openMachine(t, 'laptop'), openMachine(t, 'server')])
  await introduce(laptop, server)
  const first = await take(laptop.coder, 'a')
  assert.deepEqual([first.isHeld, first.unseen, first.note], [true, undefined, undefined])
  const [keeper, other] = first.keeper === 'laptop' ? [laptop, server] : [server, laptop]
  // An assistant that has just joined is not yet in the roster that the keeper has.
  const fresh = await other.agent.assistants.join({ name: 'new', client: 'kit', project: 'shop' })
  assert.equal((await take(fresh, 'b')).keeper, first.keeper)
  await eventually(async () => (await other.human.overview()).leases.length === 2)

  await closed(keeper, other)
  const warning = new RegExp(`Warning: cannot see the leases of ${first.keeper} \\(away`)
  assert.match(await callTool(fresh, 'lease', { path: 'c' }), warning)
  assert.match(await callTool(fresh, 'lease'), warning)
  assert.deepEqual((await fresh.leases()).unseen, [first.keeper])
})

test(
  'in a cluster, a lease needs a majority, and holds although its keeper has told nobody',
  slow,
  async (t) => {
    const machines = await Promise.all([
      openMachine(t, 'a'),
      openMachine(t, 'b'),
      openMachine(t, 'c'),
    ])
    const [a, b, c] = machines
    // The owners of a and b have not met, so only the cluster can tell b of the leases of a.
    await b.agent.join(await a.agent.invite({ roles: ['member'] }), { roles: ['member'] })
    await c.agent.join(await a.agent.invite({ roles: ['member'] }), { roles: ['member'] })
    await introduce(b, c)
    const ids = machines.map(({ agent }) => agent.id)
    await Promise.all(machines.map(({ agent }) => agent.cluster.start(ids)))
    await a.agent.cluster.put(leaseRecordKey, utf8Encode('{"leases":[7,{"pattern":"**"}]'))

    const outcomes = await Promise.all(machines.map(({ coder }) => take(coder, 'src')))
    assert.ok(outcomes.filter(({ isHeld }) => isHeld).length <= 1)
    assert.equal((await take(a.coder, 'docs')).isHeld, true)
    assert.equal((await take(b.coder, 'docs/a.md')).isHeld, false)
    assert.match(await callTool(b.coder, 'lease'), /\n\| docs\n/)
    await a.coder.release('docs')
    assert.equal((await take(b.coder, 'docs/a.md')).isHeld, true)

    await closed(c, b)
    const covered = await take(b.coder, 'lib')
    assert.deepEqual([covered.isHeld, covered.unseen], [true, undefined])
    await closed(a, b)
    await assert.rejects(take(b.coder, 'test'), /cluster .* cannot \(CONSENSUS_NO_QUORUM\)/)
    assert.ok((await b.human.overview()).leases.every(({ pattern }) => pattern !== 'test'))
  },
)
