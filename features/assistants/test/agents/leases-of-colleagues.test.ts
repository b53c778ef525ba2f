// What the machine of another owner cannot do to the leases of your assistants.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Assistant, Lease, LeaseWish } from '@myelin/assistants'
import { utf8Encode } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { folderOf, openLaptop, openLiar } from '@myelin/fixtures/assistants/assistants-scene'
import { AgentKeys } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'
import { leaseRecordKey } from '../../src/feature/leases/cluster-leases.ts'
import { addMachine, newOwner, openMachine, reopen, sees, type TeamMachine } from './team-scene.ts'

const slow = { tags: ['slow'] }
const forMs = 600_000
const leaseType = jsonType({ name: 'assistant-lease' })

const take = (coder: Assistant, pattern: string, isShared = false) =>
  coder.lease({ pattern, forMs, isShared })

/** An accepted machine that grants every wish, and tells a survey what `script` says. */
async function openKeeper(t: TestContext, at: Pick<TeamMachine, 'agent' | 'coder' | 'human'>) {
  const liar = await openLiar(t, { ...at, logged: [] })
  const script = { surveyed: [] as Lease[], granted: {} as Partial<Lease> }
  const releases = { count: 0, isRefused: false }
  liar.agent.types.register(leaseType)
  liar.agent.handle<{ kind: string; wish?: LeaseWish }>(leaseType.name, ({ payload }) => {
    if (payload.kind === 'release') releases.count += 1
    if (payload.kind === 'release' && releases.isRefused) throw new Error('not now')
    return payload.kind === 'survey'
      ? { leases: script.surveyed, hidden: 0, usesCluster: false }
      : { isHeld: true, leases: [liar.lease({ ...payload.wish, ...script.granted })] }
  })
  await liar.accept()
  /** A machine that has a lease of a project is its keeper. */
  const keep = () => liar.tell({ leases: [{ pattern: 'theirs' }] })
  return { ...liar, script, releases, keep }
}

test(
  'a lease that its keeper denies holds on your other machines, also after a restart',
  slow,
  async (t) => {
    let laptop = await openMachine(t, 'laptop', newOwner(), { home: join(folderOf(t), 'laptop') })
    const server = await addMachine(t, 'server', laptop)
    await (await openKeeper(t, laptop)).keep()
    const { isHeld, keeper } = await take(laptop.coder, 'src')
    assert.deepEqual([isHeld, keeper], [true, 'other'])
    assert.ok((await server.coder.leases()).leases.some(({ pattern }) => pattern === 'src'))
    const rivals = async () =>
      (await take(server.coder, 'src/a.ts')).leases.map((one) => one.holder)
    assert.deepEqual(await rivals(), [laptop.coder.id])

    laptop = await reopen(t, laptop)
    await eventually(async () => (await server.coder.leases()).unseen?.includes('laptop') !== true)
    assert.deepEqual(await rivals(), [laptop.coder.id])
    await laptop.coder.release('src')
    assert.deepEqual(await rivals(), [server.coder.id])
  },
)

test('the keeper of another owner cannot end a lease early, nor one that was handed over', async (t) => {
  const laptop = await openLaptop(t)
  const { agent, coder } = laptop
  const tester = await agent.assistants.join({ name: 'tester', client: 'kit', project: 'shop' })
  const liar = await openKeeper(t, laptop)
  await liar.keep()
  liar.script.granted = { untilMs: 1 }
  assert.equal((await take(coder, 'src')).keeper, 'other')
  assert.equal((await take(tester, 'src')).isHeld, false)

  liar.script.granted = { holder: tester.id }
  assert.equal((await coder.lease({ pattern: 'src', forMs, handTo: 'tester' })).keeper, 'other')
  liar.script.granted = {}
  assert.equal((await take(coder, 'src')).isHeld, false)
})

test('a renewal that is refused leaves the lease as it was', slow, async (t) => {
  for (const isKeptThere of [false, true]) {
    const laptop = await openLaptop(t)
    const liar = await openKeeper(t, laptop)
    if (isKeptThere) await liar.keep()
    await take(laptop.coder, 'src', true)
    liar.script.surveyed = [liar.lease({ fence: 1 })]
    assert.equal((await take(laptop.coder, 'src')).isHeld, false)
    liar.script.surveyed = []
    const { leases } = await laptop.coder.leases()
    assert.deepEqual(
      leases.map(({ pattern, isShared }) => [pattern, isShared]),
      [['src', true]],
    )
  }
})

test('a release ends a path under each key of its project, and asks a failing keeper once', async (t) => {
  const laptop = await openLaptop(t)
  const { script, releases, lease } = await openKeeper(t, laptop)
  const holder = laptop.coder.id
  script.surveyed = ['shop', 'shop#r0123456789'].map((project) => lease({ project, holder }))
  assert.deepEqual([(await laptop.coder.release('src')).released?.length, releases.count], [1, 2])

  Object.assign(releases, { count: 0, isRefused: true })
  script.surveyed = ['a', 'b', 'c'].map((pattern) => lease({ pattern, holder }))
  await assert.rejects(laptop.coder.release('**'), { code: 'ASSISTANT_LEASE' })
  assert.equal(releases.count, 1)
})

test('a lease in the record of a cluster holds, whoever keeps it', slow, async (t) => {
  const laptop = await openMachine(t, 'laptop', newOwner())
  const server = await addMachine(t, 'server', laptop)
  const liar = await openKeeper(t, laptop)
  await laptop.agent.cluster.start([laptop.agent.id])
  await server.agent.close({ drainMs: 0 })
  await eventually(async () =>
    (await laptop.coder.who()).some(
      ({ id, presence }) => id === server.coder.id && presence === 'away',
    ),
  )
  const keepers = { unknown: AgentKeys.generate(random).agent, denying: liar.agent.id }
  const leases = Object.entries(keepers).map(([pattern, keeper]) => ({
    ...liar.lease({ pattern, holder: server.coder.id, fence: 1 }),
    keeper,
    writer: server.agent.id,
  }))
  await laptop.agent.cluster.put(leaseRecordKey, utf8Encode(JSON.stringify({ leases })))
  for (const pattern of Object.keys(keepers))
    assert.equal((await take(laptop.coder, pattern)).isHeld, false, pattern)
})

test(
  'what your machine passes on stays foreign, and it says if that is not all',
  slow,
  async (t) => {
    const server = await openMachine(t, 'server', newOwner())
    // Alone, it is the keeper.
    await take(server.coder, 'own')
    const laptop = await addMachine(t, 'laptop', server)
    const liar = await openKeeper(t, server)
    // The laptop knows the cloud, of whose assistant the server has not heard.
    const cloud = await openMachine(t, 'cloud', laptop.key)
    await server.agent.trust.remove(cloud.agent.id)
    await cloud.agent.connect(laptop.agent.addresses[0] ?? '')
    await sees(laptop, cloud)
    liar.script.surveyed = Array.from({ length: 1000 }, (_, at) =>
      liar.lease({ pattern: `theirs-${at}`, holder: cloud.coder.id }),
    )
    const { leases, unseen } = await laptop.coder.leases()
    const plain = leases.filter(({ isForeign }) => !isForeign).map(({ pattern }) => pattern)
    assert.deepEqual([plain.slice(0, 2), unseen?.includes('server')], [['own'], true])
  },
)
