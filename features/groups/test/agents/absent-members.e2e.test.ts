// Whole agents that are away, have never met, or were shut out while they were off.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Group } from '@myelin/groups'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const say = (group: Group, text: string) => group.send('note', Buffer.from(text))

function listen(group: Group): string[] {
  const texts: string[] = []
  void (async () => {
    for await (const { payload } of group.messages()) texts.push(Buffer.from(payload).toString())
  })()
  return texts
}

/** Ann has met the two others, and has invited them to her group. */
async function team(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-groups-'))
  const agents: NodeAgent[] = []
  t.after(async () => {
    for (const agent of agents) await agent.close()
    rmSync(folder, { recursive: true })
  })
  const start = async (name: string): Promise<NodeAgent> => {
    const listen = ['/ip4/127.0.0.1/tcp/0']
    agents.push(await createAgent({ name, home: join(folder, name), listen }))
    return agents.at(-1) as NodeAgent
  }
  const [ann, bob, dia] = [await start('ann'), await start('bob'), await start('dia')]
  const anns = await ann.groups.create('team', { suite: 1 })
  const admit = async (guest: NodeAgent): Promise<Group> => {
    await guest.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
    await anns.invite(guest.id)
    await eventually(async () => (await guest.groups.invitations()).length > 0)
    return await guest.groups.join('team')
  }
  const [bobs, dias] = [await admit(bob), await admit(dia)]
  await eventually(() => bobs.members.length === 3)
  return { start, ann, bob, dia, anns, bobs, dias }
}

test('members that have never met hear each other, also after a change of keys', async (t) => {
  const { bobs, dias } = await team(t)
  const [atBob, atDia] = [listen(bobs), listen(dias)]
  await say(bobs, 'question')
  await eventually(() => atDia.length === 1)
  await dias.update()
  await say(dias, 'answer')
  await eventually(() => atBob.length === 1 && bobs.unconfirmed + dias.unconfirmed === 0)
  assert.deepEqual([atDia, atBob, bobs.gaps, dias.gaps], [['question'], ['answer'], [], []])
})

test('what a blocked member sends is refused, whichever member brings it', async (t) => {
  const { bob, dia, anns, bobs, dias } = await team(t)
  await dia.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  await dia.trust.remove(bob.id)
  const [atAnn, atDia] = [listen(anns), listen(dias)]
  await say(bobs, 'unwanted')
  await eventually(() => atAnn.length === 1)
  await say(anns, 'wanted')
  await eventually(() => atDia.length > 0)
  assert.deepEqual([atDia, dias.gaps.map(({ reason }) => reason)], [['wanted'], ['refused']])
})

test('an agent that was shut out while it was off learns of it from its first session', async (t) => {
  const { start, ann, bob, dia, bobs } = await team(t)
  await dia.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  await dia.close()
  await ann.trust.remove(dia.id)
  await ann.features.forgetPeer(dia.id)
  await eventually(() => bobs.members.length === 2)
  const back = await start('dia')
  await back.connect(bob.id)
  const group = await back.groups.open('team')
  await eventually(() => !group.isMember)
  await assert.rejects(say(group, 'hello?'), { code: 'GROUP_STATE' })
  const line = (await back.health()).lines.find(({ check }) => check === 'removed')
  assert.equal(line?.state, 'warning')
})
