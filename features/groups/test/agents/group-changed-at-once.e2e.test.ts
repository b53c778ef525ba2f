// Members of one group invite, amend, vote and remove at the same time. Everybody ends in one epoch with all of it, and the group
// that a program was given stays the group.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Group } from '@myelin/groups'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

async function enter(host: Group, guest: NodeAgent): Promise<Group> {
  await host.invite(guest.id)
  await eventually(async () => (await guest.groups.invitations()).length > 0)
  return await guest.groups.join(host.id)
}

/** All know each other. */
async function swarm(names: readonly string[]): Promise<NodeAgent[]> {
  const agents: NodeAgent[] = []
  for (const name of names) {
    const agent = await createAgent({ name, listen: [`/memory/changed-at-once-${name}`] })
    for (const other of agents)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  return agents
}

const areOne = (groups: readonly Group[]) =>
  new Set(groups.map(({ authenticator }) => authenticator)).size === 1

test('who is invited, what is amended, voted and removed at once, all members agree on', async () => {
  const agents = await swarm(['alice', 'bob', 'carol', 'dave', 'erin'])
  const [alice, bob, carol, dave, erin] = agents as [
    NodeAgent,
    NodeAgent,
    NodeAgent,
    NodeAgent,
    NodeAgent,
  ]
  const alices = await alice.groups.create('team')
  const bobs = await enter(alices, bob)
  const guests = [enter(alices, carol), enter(bobs, dave), enter(alices, erin)]
  const [carols, daves, erins] = (await Promise.all(guests)) as [Group, Group, Group]
  const all = [alices, bobs, carols, daves, erins]
  await eventually(() => areOne(all))
  assert.equal(daves.members.length, 5)
  assert.equal(await dave.groups.open('team'), daves)

  await alices.amend({ admins: [alice.id, bob.id] })
  await eventually(() => areOne(all))
  await Promise.all([
    alices.amend({ invites: 'admins' }),
    bobs.amend({ isOpen: true }),
    alices.amend({ name: 'crew' }),
  ])
  await eventually(() => areOne(all))
  for (const { charter } of all)
    assert.deepEqual([charter.name, charter.invites, charter.isOpen], ['crew', 'admins', true])

  const { id } = (await alices.ballots.propose('lunch?')).proposal
  await eventually(() => bobs.ballots.get(id) !== undefined)
  // Whoever signs two votes has none that counts everywhere.
  const votes = await Promise.allSettled(['yes', 'no'].map((vote) => bobs.ballots.vote(id, vote)))
  assert.deepEqual(votes.map(({ status }) => status).toSorted(), ['fulfilled', 'rejected'])
  await Promise.all([alices.remove(carol.id), alices.remove(dave.id), bobs.remove(erin.id)])
  await eventually(() => areOne([alices, bobs]) && alices.members.length === 2)
  assert.deepEqual(alices.charter.removed.toSorted(), [carol.id, dave.id, erin.id].toSorted())
  await eventually(() => [carols, daves, erins].every(({ isMember }) => !isMember))
  for (const agent of agents) await agent.close()
})
