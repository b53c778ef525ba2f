// Calls that end a membership say what they have done, and advise only what works.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { openAgent } from '@myelin/fixtures/assistants/assistants-scene'
import type { NodeAgent } from '@myelin/node'
import { eventually, patientMs } from '@myelin/testkit'
import { runnerOf } from '../../../agent/src/features/agent-features.ts'
import type { CallParts } from '../../../daemon/src/control/control-parts.ts'
import { callControlMethod } from '../../../daemon/src/control/method-table.ts'

const slow = { tags: ['slow'] }
const at = (agent: NodeAgent) =>
  ({ agent, clock, signal: AbortSignal.timeout(20_000) }) as CallParts

async function openAgents(t: TestContext, count: number) {
  const agents: NodeAgent[] = []
  while (agents.length < count) {
    const agent = await openAgent(t, { name: `agent-${agents.length}` })
    for (const other of agents)
      await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    agents.push(agent)
  }
  return agents as [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
}

test('a group whose only other member is removed is forgotten', slow, async (t) => {
  const [ann, bob] = await openAgents(t, 2)
  const group = await bob.groups.create('pair')
  await group.invite(ann.id)
  await eventually(async () => (await ann.groups.invitations()).length > 0)
  await ann.groups.join('pair')
  await bob.close()
  const { remaining } = await callControlMethod('trust-remove', { agent: bob.id }, at(ann))
  assert.equal(remaining[0]?.command, `myelin group forget ${group.id}`)
  await callControlMethod('group-forget', { group: group.id }, at(ann))
  assert.deepEqual(await ann.groups.list(), [])
})

test('one of four members that tolerate lies is removed as advised', slow, async (t) => {
  const [ann, bob, cem, lost, fifth] = await openAgents(t, 5)
  const founders = [ann, bob, cem, lost]
  const ids = founders.map(({ id }) => id)
  for (const agent of founders) await agent.cluster.start(ids, { tolerates: 'lies' })
  await ann.cluster.put('key', Uint8Array.of(1))
  const partsOfLost = () => runnerOf(ann).forgetPeer(lost.id, (_what, work) => work())
  const { remaining } = await partsOfLost()
  assert.match(remaining[0]?.note ?? '', /add a fifth.* 2 members/)
  assert.equal(
    (await callControlMethod('cluster-add', { agent: lost.id }, at(ann))).wasMember,
    true,
  )
  assert.equal(
    (await callControlMethod('cluster-remove', { agent: fifth.id }, at(ann))).wasMember,
    false,
  )
  await lost.close()
  await fifth.cluster.start(ids, { tolerates: 'lies' })
  for (const [call, { id: agent }] of [
    ['cluster-add', fifth],
    ['cluster-remove', lost],
  ] as const)
    await Promise.all([ann, bob].map((one) => callControlMethod(call, { agent }, at(one))))
  assert.deepEqual((await partsOfLost()).remaining, [])
})

test('revoking in a vault says whether the agent had a right', slow, async (t) => {
  const [ann, bob] = await openAgents(t, 2)
  await ann.vault.create('notes')
  const permit = ({ id }: NodeAgent, ...rights: string[]) =>
    callControlMethod('vault-permit', { vault: 'notes', agent: id, rights }, at(ann))
  assert.equal((await permit(bob)).hadRights, false)
  await permit(bob, 'read')
  assert.equal((await permit(bob)).hadRights, true)
  await assert.rejects(permit(ann), /founder/)
})

test('nobody waits for a vault whose name cannot be valid', async (t) => {
  const [ann] = await openAgents(t, 1)
  const signal = AbortSignal.timeout(patientMs(2000))
  await assert.rejects(ann.vault.join('no name!', { signal }), /is no name for a vault/)
})
