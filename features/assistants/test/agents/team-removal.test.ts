// The removal of a colleague ends every right of their machines, whatever has given it.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { utf8Decode } from '@myelin/base'
import { folderOf } from '@myelin/fixtures/folders'
import { coreOf } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { machinesOfOwnerMax } from '../../src/limits.ts'
import {
  addMachine,
  invite,
  newOwner,
  openMachine,
  reopen,
  sees,
  shutsOut,
  type TeamMachine,
} from './team-scene.ts'

const slow = { tags: ['slow'] }
const refused = { code: 'SESSION_NOT_TRUSTED' }

/** Anna's laptop and server, at which Ben's pc is a member too. */
async function openTeam(t: TestContext) {
  const laptop = await openMachine(t, 'laptop', newOwner())
  const server = await addMachine(t, 'server', laptop)
  const pc = await openMachine(t, 'pc', newOwner())
  const ben = await invite(laptop, pc)
  await sees(pc, server)
  for (const one of [laptop, server]) await makeMember(one, pc)
  return { laptop, server, pc, ben }
}

function makeMember(at: TeamMachine, { agent }: TeamMachine): Promise<void> {
  // The clocks of two machines differ.
  const addedMs = Date.now() + 60_000
  return at.agent.trust.add({ agent: agent.id, roles: ['member', 'assistants-only'], addedMs })
}

async function teamFile({ settings }: TeamMachine) {
  return JSON.parse(utf8Decode((await settings.store?.get('team.json')) as Uint8Array) ?? '')
}

async function call({ agent }: TeamMachine, to: TeamMachine): Promise<void> {
  await eventually(() => agent.peers().every((peer) => peer.agent !== to.agent.id))
  await agent.connect(to.agent.addresses[0] ?? '')
}

test(
  'further roles end with the colleague, on all machines and after a restart',
  slow,
  async (t) => {
    const { laptop, server, pc, ben } = await openTeam(t)
    await laptop.human.decide(ben, false)
    assert.equal(laptop.agent.trust.get(pc.agent.id), undefined)
    for (const one of [laptop, server]) await shutsOut(one, pc)
    const again = await reopen(t, server)
    assert.ok(coreOf(again.agent).security.access.isRemoved(pc.agent.id))
    assert.equal(again.agent.trust.get(pc.agent.id), undefined)
  },
)

test('further roles end with the removal of one machine, on all machines', slow, async (t) => {
  const { laptop, server, pc } = await openTeam(t)
  await laptop.agent.trust.remove(pc.agent.id)
  await laptop.agent.features.forgetPeer(pc.agent.id)
  await shutsOut(server, pc)
})

test(
  'neither a join token nor an invitation from before lets the colleague back',
  slow,
  async (t) => {
    const { laptop, pc, ben } = await openTeam(t)
    const token = await laptop.agent.invite({ roles: ['member'] })
    const invitation = await laptop.team.invite()
    await laptop.human.decide(ben, false)
    await shutsOut(laptop, pc)
    await eventually(() => pc.agent.peers().every(({ agent }) => agent !== laptop.agent.id))
    await assert.rejects(pc.agent.join(token))
    await assert.rejects(pc.team.join(invitation.token))
    assert.equal(laptop.agent.trust.get(pc.agent.id), undefined)
    assert.equal(coreOf(laptop.agent).security.access.judge.of(pc.agent.id).isAdmitted, false)
  },
)

test('the memberships of the colleague end', slow, async (t) => {
  const { laptop, pc, ben } = await openTeam(t)
  await makeMember(pc, laptop)
  const group = await laptop.agent.groups.create('shop', {})
  await eventually(() =>
    group.invite(pc.agent.id).then(
      () => true,
      () => false,
    ),
  )
  await eventually(async () => (await pc.agent.groups.invitations()).length > 0)
  await pc.agent.groups.join('shop')
  await laptop.human.decide(ben, false)
  assert.equal(group.members.length, 1)
})

test('a removal that a stop has interrupted is finished at the next start', slow, async (t) => {
  const { laptop, pc, ben } = await openTeam(t)
  const unchecked = [{ kind: 'vaults', note: 'the agent is closing' }]
  t.mock.method(laptop.agent.features, 'forgetPeer', async () => ({ remaining: [], unchecked }))
  await laptop.human.decide(ben, false)
  assert.deepEqual((await teamFile(laptop)).unfinished, [pc.agent.id])
  const again = await reopen(t, laptop)
  await eventually(async () => (await teamFile(again)).unfinished.length === 0)
})

test('a machine that newer ones have pushed out goes with its owner', slow, async (t) => {
  const laptop = await openMachine(t, 'laptop', newOwner())
  const pc = await openMachine(t, 'pc', newOwner())
  const ben = await invite(laptop, pc)
  await makeMember(laptop, pc)
  await pc.agent.close({ drainMs: 0 })
  for (let count = 0; count < machinesOfOwnerMax; count += 1) {
    const newer = await openMachine(t, `pc-${count}`, pc.key)
    await invite(laptop, newer)
    await newer.agent.close({ drainMs: 0 })
  }
  await eventually(async () => (await teamFile(laptop)).unnoted.length > 0)
  const again = await reopen(t, laptop)
  await again.human.decide(ben, false)
  assert.ok(coreOf(again.agent).security.access.isRemoved(pc.agent.id))
})

test('nobody is invited under the fingerprint of a replaced mesh key', slow, async (t) => {
  const keyFile = join(folderOf(t), 'mesh.key')
  writeFileSync(keyFile, newOwner(), { mode: 0o600 })
  const mesh = { isOn: true, admission: 'accept', keyFile } as const
  const laptop = await openMachine(t, 'laptop', '', { mesh })
  await laptop.team.invite()
  writeFileSync(keyFile, newOwner())
  await eventually(() =>
    laptop.team.invite().then(
      () => false,
      ({ message }) => /restart/.test(message),
    ),
  )
  await (await reopen(t, laptop)).team.invite()
})

test('a new invitation of either side brings back the narrow role alone', slow, async (t) => {
  const { laptop, server, pc, ben } = await openTeam(t)
  for (const [host, guest] of [
    [laptop, pc],
    [pc, laptop],
  ] as const) {
    await laptop.human.decide(ben, false)
    for (const one of [laptop, server]) await shutsOut(one, pc)
    await invite(host, guest)
    for (const { agent } of [laptop, server]) {
      const entry = await eventually(() => agent.trust.get(pc.agent.id))
      assert.deepEqual(entry.roles, ['assistants-only'])
    }
  }
})

test('an operator can trust one machine of a removed colleague again', slow, async (t) => {
  const { laptop, pc, ben } = await openTeam(t)
  await laptop.human.decide(ben, false)
  await shutsOut(laptop, pc)
  await eventually(() =>
    call(pc, laptop)
      .then(String, ({ code }) => code)
      .then((code) => code === refused.code),
  )
  await laptop.agent.trust.add({ agent: pc.agent.id, roles: ['observer'] })
  const again = await reopen(t, laptop)
  assert.deepEqual(coreOf(again.agent).security.access.judge.grantOf(pc.agent.id)?.roles, [
    'observer',
  ])
})
