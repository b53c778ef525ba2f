// Owners who have joined by an invitation, with all their machines.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'
import { eventually } from '@myelin/testkit'
import { restoreTeam } from '../../src/feature/team/restored-team.ts'
import {
  addMachine,
  invite,
  newOwner,
  openMachine,
  reopen,
  sees,
  shutsOut,
  write,
} from './team-scene.ts'

const slow = { tags: ['slow'] }

test('one invitation joins all machines of two owners, also later ones', slow, async (t) => {
  const laptop = await openMachine(t, 'laptop', newOwner())
  const server = await addMachine(t, 'server', laptop)
  const pc = await openMachine(t, 'pc', newOwner())
  await Promise.all([laptop.team.rename('anna'), pc.team.rename('ben')])
  const anna = await pc.team.join((await laptop.team.invite()).token)
  assert.deepEqual(anna, (await laptop.team.list()).own)
  assert.match(anna.fingerprint, /^\w{4}(?:-\w{4}){4}$/)
  await sees(pc, server)
  assert.match(await write(server, pc), /of another owner, key \w{8}, called anna\)/)
  assert.match(await write(pc, server), /called ben\)/)

  const [cloud, tablet] = [await addMachine(t, 'cloud', server), await addMachine(t, 'tablet', pc)]
  await sees(cloud, tablet)
  await cloud.coder.lease({ pattern: 'lib/**', forMs: 60_000 })
  await eventually(async () => (await tablet.coder.leases()).leases.length === 1)
  assert.equal((await tablet.coder.lease({ pattern: 'lib/a.ts', forMs: 60_000 })).isHeld, false)
})

test('a team holds when all have restarted, in either order', slow, async (t) => {
  let laptop = await openMachine(t, 'laptop', newOwner())
  let server = await addMachine(t, 'server', laptop)
  let pc = await openMachine(t, 'pc', newOwner())
  await pc.team.rename('ben')
  await invite(laptop, pc)
  await sees(pc, server)
  for (const { agent } of [laptop, server, pc]) await agent.close({ drainMs: 0 })
  pc = await reopen(t, pc)
  server = await reopen(t, server)
  await sees(pc, server)
  laptop = await reopen(t, laptop)
  await sees(pc, laptop)
  assert.match(await write(pc, laptop), /called ben\)/)
})

test('a refusal reaches a machine that was away, and can be taken back', slow, async (t) => {
  const laptop = await openMachine(t, 'laptop', newOwner())
  let server = await addMachine(t, 'server', laptop)
  const pc = await openMachine(t, 'pc', newOwner())
  const ben = await invite(laptop, pc)
  await sees(pc, server)
  await server.agent.close({ drainMs: 0 })
  await laptop.human.decide(ben, false)
  await shutsOut(laptop, pc)
  const told = async () => (await laptop.team.list()).machines.map(({ isTold }) => isTold)
  assert.deepEqual(await told(), [false])
  server = await reopen(t, server)
  await eventually(async () => (await server.team.list()).colleagues[0]?.standing === 'refused')
  await shutsOut(server, pc)
  assert.deepEqual(await told(), [true])

  await server.human.decide(ben, true)
  await sees(pc, laptop)
})

test(
  'the removal of a machine holds on all machines, and names the owner that remains',
  slow,
  async (t) => {
    const laptop = await openMachine(t, 'laptop', newOwner())
    const server = await addMachine(t, 'server', laptop)
    const pc = await openMachine(t, 'pc', newOwner())
    await invite(laptop, pc)
    await sees(pc, server)
    await laptop.agent.trust.remove(pc.agent.id)
    const { ended, remaining } = await laptop.agent.features.forgetPeer(pc.agent.id)
    assert.equal(ended.at(-1)?.note, 'also removed at server')
    const { fingerprint } = (await pc.team.list()).own
    assert.deepEqual(
      remaining.map(({ command }) => command),
      [`myelin team remove ${fingerprint}`],
    )
    await shutsOut(server, pc)
    await shutsOut(laptop, pc)
  },
)

test(
  'after a restore a colleague stays out, whatever another machine believes',
  slow,
  async (t) => {
    const home = join(folderOf(t), 'laptop')
    let laptop = await openMachine(t, 'laptop', newOwner(), { home })
    const server = await addMachine(t, 'server', laptop)
    const pc = await openMachine(t, 'pc', newOwner())
    const ben = await invite(laptop, pc)
    await sees(pc, server)
    const { token } = await laptop.team.invite()
    await laptop.agent.close({ drainMs: 0 })
    await restoreTeam(home)
    laptop = await reopen(t, laptop)
    await sees(laptop, server)
    await server.team.list()
    await shutsOut(laptop, pc)
    await assert.rejects(pc.team.join(token), { code: 'ASSISTANT_TEAM' })
    assert.equal((await laptop.human.overview()).refused?.[0]?.isDoubted, true)
    assert.match((await laptop.coder.leases()).note ?? '', /until your owner accepts them/)
    await laptop.human.decide(ben, true)
    await sees(pc, laptop)
    assert.doesNotMatch((await laptop.coder.leases()).note ?? '', /until your owner accepts them/)
  },
)

test('a damaged list lets no colleague in until another machine tells of them', slow, async (t) => {
  let laptop = await openMachine(t, 'laptop', newOwner())
  const server = await addMachine(t, 'server', laptop)
  const pc = await openMachine(t, 'pc', newOwner())
  await invite(laptop, pc)
  await sees(pc, server)
  for (const { agent } of [laptop, server]) await agent.close({ drainMs: 0 })
  await laptop.settings.store?.put('team.json', utf8Encode('{"version":1'))
  laptop = await reopen(t, laptop)
  await shutsOut(laptop, pc)
  const { lines } = await laptop.agent.health()
  assert.match(lines.find(({ check }) => check === 'team')?.says ?? '', /was damaged/)
  await reopen(t, server)
  await sees(pc, laptop)
})

test('machines that cannot call each other meet through one that both reach', slow, async (t) => {
  const server = await openMachine(t, 'server', newOwner())
  const laptop = await addMachine(t, 'laptop', server, { listen: [] })
  const pc = await openMachine(t, 'pc', newOwner(), { listen: [] })
  await invite(server, pc)
  await sees(pc, laptop)
  assert.match(await write(pc, laptop), /\| Hello\./)
})

test('a withdrawn invitation lets no colleague in, also after a restart', slow, async (t) => {
  let laptop = await openMachine(t, 'laptop', newOwner())
  const pc = await openMachine(t, 'pc', newOwner())
  const [lost, kept] = [await laptop.team.invite(), await laptop.team.invite()]
  await laptop.team.withdraw(lost.id)
  await laptop.agent.close({ drainMs: 0 })
  laptop = await reopen(t, laptop)
  assert.equal(laptop.agent.security.invitations().length, 1)
  await assert.rejects(pc.team.join(lost.token), /withdrawn/)
  await pc.team.join(kept.token)
  // A machine that has a session needs no join token.
  await assert.rejects(pc.team.join(lost.token), /not known there/)
  await assert.rejects(laptop.team.withdraw(kept.id), /has been used/)
})
