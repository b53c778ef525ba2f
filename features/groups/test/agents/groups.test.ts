import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Group } from '@myelin/groups'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const bytes = (text: string) => new TextEncoder().encode(text)
let doors = 0

/** Agents who all know each other. */
async function swarm(homes: readonly (string | undefined)[]): Promise<NodeAgent[]> {
  const agents: NodeAgent[] = []
  for (const home of homes) {
    doors += 1
    const agent = await createAgent({
      name: `agent-${doors}`,
      listen: [`/memory/groups-${doors}`],
      ...(home === undefined ? {} : { home }),
    })
    for (const other of agents)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  return agents
}

async function enter(host: Group, guest: NodeAgent): Promise<Group> {
  const asked = Promise.withResolvers<void>()
  using _ = await guest.groups.watch((event) => event.kind === 'invited' && asked.resolve())
  await host.invite(guest.id)
  await asked.promise
  return await guest.groups.join(host.name)
}

async function next(group: Group): Promise<string> {
  for await (const { payload, ack } of group.messages()) {
    await ack()
    return new TextDecoder().decode(payload)
  }
  throw new TypeError('the messages have ended')
}

test('agents talk in a group, by invitation, and one of them is removed', async () => {
  const agents = await swarm([undefined, undefined, undefined])
  const [alice, bob, carol] = agents as [NodeAgent, NodeAgent, NodeAgent]
  const group = await alice.groups.create('night shift')
  const [bobs, carols] = [await enter(group, bob), await enter(group, carol)]
  await eventually(() => bobs.members.length === 3)
  await bobs.send('note', bytes('all quiet'))
  assert.deepEqual([await next(group), await next(carols)], ['all quiet', 'all quiet'])
  const left = Promise.withResolvers<void>()
  carols.watch((event) => event.kind === 'left' && left.resolve())
  await group.remove(carol.id)
  await left.promise
  await assert.rejects(carols.send('note', bytes('hello?')), { code: 'GROUP_STATE' })
  await group.send('note', bytes('just us'))
  assert.equal(await next(bobs), 'just us')
  for (const agent of agents) await agent.close()
})

test('a group outlives its agents, sealed on their disks', async (t) => {
  const homes = ['a', 'b'].map(() => mkdtempSync(join(tmpdir(), 'myelin-groups-')))
  t.after(() => {
    for (const home of homes) rmSync(home, { recursive: true })
  })
  const [alice, bob] = (await swarm(homes)) as [NodeAgent, NodeAgent]
  const group = await alice.groups.create('archive')
  const bobs = await enter(group, bob)
  const { authenticator } = bobs
  await group.send('note', bytes('before'))
  await eventually(() => bobs.unread > 0)
  await alice.close()
  await bob.close()
  await using again = await createAgent({ home: homes[1] as string })
  const reopened = await again.groups.open('archive')
  assert.equal(reopened.authenticator, authenticator)
  assert.equal(await next(reopened), 'before')
})

test('the invitations of a peer leave with it, and do not return when it is trusted again', async () => {
  const agents = await swarm([undefined, undefined])
  await using alice = agents[0] as NodeAgent
  await using bob = agents[1] as NodeAgent
  await (await alice.groups.create('lure', { suite: 1 })).invite(bob.id)
  await eventually(async () => (await bob.groups.invitations()).length === 1)
  await bob.trust.remove(alice.id)
  await bob.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: Date.now() })
  assert.deepEqual(await bob.groups.invitations(), [])
})
