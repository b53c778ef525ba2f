// What authors learn of letters that are refused, and how a person takes a refusal back.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { folderOf, type Laptop, openLaptop } from '@myelin/fixtures/assistants/assistants-scene'
import { createAgentForTask, localControl, restoreFolder, saveFolder } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const draft = { to: 'coder@server', text: 'Hello.' }

async function otherOwnerAt({ human }: Laptop) {
  const other = async () => (await human.overview()).machines.find(({ isOwn }) => !isOwn)
  return (await eventually(other)).ownerId
}

async function openPartners(t: TestContext, options: { home?: string } = {}) {
  const [laptop, server] = [
    await openLaptop(t),
    await openLaptop(t, { name: 'server', ...options }),
  ]
  await server.agent.join(await laptop.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const owner = await otherOwnerAt(server)
  await laptop.human.decide(await otherOwnerAt(laptop), true)
  await server.human.decide(owner, true)
  return { laptop, server, owner }
}

function reaches({ coder }: Laptop, id: string, state: string) {
  const look = async () =>
    (await coder.status()).sent.find((one) => one.id === id && one.state === state)
  return eventually(look)
}

test('the author learns why a letter is refused, before or after it arrived', slow, async (t) => {
  const { laptop, server, owner } = await openPartners(t)
  const early = await laptop.coder.send(draft)
  await eventually(async () => (await server.coder.inbox()).unread === 1)
  await server.human.decide(owner, false)
  const late = await laptop.coder.send(draft)
  for (const { id } of [late, early])
    assert.match((await reaches(laptop, id, 'refused')).note ?? '', /has refused yours/)
})

test('a letter that the person does not let go says so', slow, async (t) => {
  const { laptop } = await openPartners(t)
  await laptop.human.setApproving(true)
  const { id } = await laptop.coder.send(draft)
  await laptop.human.decide(id, false)
  assert.match((await reaches(laptop, id, 'refused')).note ?? '', /did not let it go/)
})

test('a refused owner is listed, and can be accepted again', slow, async (t) => {
  const { laptop, server, owner } = await openPartners(t)
  const refused = async () => (await server.human.overview()).refused?.map((one) => one.ownerId)
  await server.human.decide(owner, false)
  assert.deepEqual(await refused(), [owner])
  await server.human.decide(owner, true)
  assert.deepEqual(await refused(), [])
  await laptop.coder.send(draft)
  await eventually(async () => (await server.coder.inbox()).unread === 1)
})

test('a letter to the person of a machine without assistants says what to do', async (t) => {
  const { coder } = await openLaptop(t)
  await assert.rejects(coder.send({ to: 'human@server', text: 'Hello.' }), /myelin dashboard/)
})

test('assistants are saved while they run, and a restore warns of owners', slow, async (t) => {
  const root = folderOf(t)
  const [folder, from] = [join(root, 'home'), join(root, 'saved')]
  await openLaptop(t, { home: folder })
  await saveFolder({ folder, target: from })
  const { todo } = await restoreFolder({ from, folder: join(root, 'again') })
  assert.match(todo.join('\n'), /Owners of assistants .* refuse them again/)
})

test('after a restore, an accepted owner is asked about anew', slow, async (t) => {
  const root = folderOf(t)
  const [folder, from, again] = [join(root, 'home'), join(root, 'saved'), join(root, 'again')]
  const { laptop, server, owner } = await openPartners(t, { home: folder })
  await reaches(laptop, (await laptop.coder.send(draft)).id, 'stored')
  await eventually(async () => (await server.coder.inbox()).unread === 1)
  {
    await using command = await createAgentForTask({ home: folder })
    await assert.rejects(command.assistants.human(), /another process has the assistants/)
  }
  await saveFolder({ folder, target: from })
  await restoreFolder({ from, folder: again })
  const { agent, coder, human } = await openLaptop(t, { name: 'server', home: again })
  assert.equal((await coder.inbox()).unread, 0)
  const warnings = (await agent.features.health()).filter(
    (one) => one.about === 'assistants' && one.state !== 'ok',
  )
  assert.deepEqual(
    warnings.map(({ says }) => says),
    ['letters that wait for your decision: 1'],
  )
  await human.decide(owner, true)
  assert.equal((await coder.inbox()).unread, 1)
})

test('the unread letters of a removed machine end with it', slow, async (t) => {
  const { laptop, server } = await openPartners(t)
  await laptop.coder.send(draft)
  await eventually(async () => (await server.coder.inbox()).unread === 1)
  const control = localControl({ agent: server.agent, clock })
  const remove = async () => (await control.call('trust-remove', { agent: laptop.agent.id })).ended
  assert.match((await remove())?.[0]?.note ?? '', /refused: 1/)
  assert.deepEqual([(await server.coder.inbox()).unread, await remove()], [0, []])
})

test('assistants that end are gone for other machines, and can begin again', slow, async (t) => {
  const { laptop, server } = await openPartners(t, { home: folderOf(t) })
  const count = async () =>
    (await laptop.human.overview()).assistants.filter(({ address }) => address.endsWith('@server'))
      .length
  await eventually(async () => (await count()) > 0)
  await localControl({ agent: server.agent, clock }).call('feature-end', { name: 'assistants' })
  await eventually(async () => (await count()) === 0)
  await using fresh = await server.agent.assistants.join({ name: 'fresh', client: 'test' })
  assert.equal((await fresh.inbox()).unread, 0)
})
