// The list of who serves what, and what it keeps from whom.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { reply } from '@myelin/fabric'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { defaultPolicy, type RoleRules } from '@myelin/guard'
import { createAgent, jsonType, type NodeAgent, type Services } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { encodeMsgpack } from '@myelin/wire'

const slow = { tags: ['slow'] }
const everything = { sends: ['*'], receives: ['*'], publishes: true, subscribes: true }
let pairs = 0

/** Ann serves, and gives Ben these rights. */
async function pair(t: TestContext, peer: RoleRules, isOn = true) {
  pairs += 1
  const policy = { ...defaultPolicy, peer }
  const listen = [`/memory/services-${pairs}`]
  const ann = await createAgent({ name: 'ann', policy, listen, mesh: { isOn } })
  const ben = await createAgent({ name: 'ben', mesh: { isOn } })
  t.after(() => Promise.all([ann, ben].map((agent) => agent.close({ drainMs: 0 }))))
  for (const type of ['summarise', 'payroll', 'upload'])
    ann.types.register(jsonType({ name: type }))
  ann.handleStream('upload', () => {})
  ann.mesh?.serve('models', 'summarise', () => {})
  ann.mesh?.serve('salaries', 'payroll', () => {})
  ann.mesh?.subscribe('quiet', () => {}, { serves: false })
  await ben.join(await ann.invite({ roles: ['peer'] }), { roles: ['member'] })
  if (isOn) await eventually(() => ben.mesh?.subscribes(ann.id, 'quiet'))
  return { ann, ben }
}

const linesOf = ({ agents }: Services) =>
  agents.map(({ name, types, topics }) => `${name}: ${types} / ${topics}`)

/** Lets an agent give this answer in place of its own. */
function lie(agent: NodeAgent, answer: unknown): void {
  const type = agent.types.get('mesh-services') ?? assert.fail('no type')
  Object.assign(type, { encode: () => encodeMsgpack(answer) })
}

test('agents without a mesh list their types too, and themselves', async (t) => {
  const { ann, ben } = await pair(t, everything, false)
  ben.handle('echo', ({ payload }) => reply('echo', payload))
  const all = ['ann: upload / ', 'ben: echo / ']
  assert.deepEqual(linesOf(await ben.network.services()), all)
  assert.deepEqual(linesOf(await ann.network.services()), all)
  assert.deepEqual(linesOf(await ben.network.services({ type: 'upload' })), all.slice(0, 1))
  assert.deepEqual(linesOf(await ben.network.services({ agents: [ben.id] })), all.slice(1))
})

test('a peer learns only the types that it may send, and their topics', slow, async (t) => {
  const cases: [RoleRules, string[]][] = [
    [everything, ['ann: payroll,summarise,upload / models,salaries']],
    [{ ...everything, sends: ['mesh-*', 'summarise'] }, ['ann: summarise / models']],
    [{ ...everything, resources: ['topic/models'] }, ['ann: payroll,summarise,upload / models']],
    [{ ...everything, sends: ['mesh-*'] }, []],
  ]
  for (const [rules, lines] of cases) {
    const { ben } = await pair(t, rules)
    const found = await ben.network.services()
    assert.deepEqual([linesOf(found), found.unanswered], [lines, []])
  }
})

test('a peer that is reached by an onion route is not listed', slow, async () => {
  const { agent, complete } = await hiddenSwarm(1)
  const [ann, fay] = [agent('ann'), agent('fay')]
  fay.handle('echo', ({ payload }) => payload)
  const isListed = async () =>
    JSON.stringify(await complete(ann.network.services(), 'the list')).includes(fay.id)
  assert.equal(await isListed(), true)
  await complete(ann.request(fay.id, 'echo', Uint8Array.of(1), { path: 'circuit' }), 'an answer')
  assert.equal(await isListed(), false)
})

test('an agent that refuses, or does not answer, is named with the reason', slow, async (t) => {
  const { ann, ben } = await pair(t, { sends: ['*'], receives: ['data'] }, false)
  const refused = { agent: ann.id, name: 'ann', reason: 'FABRIC_HANDLER_REFUSED' }
  assert.deepEqual(await ben.network.services(), { agents: [], unanswered: [refused] })
  await ann.close()
  const { unanswered } = await ben.network.services({ timeoutMs: 200 })
  assert.deepEqual(
    unanswered.map(({ name }) => name),
    ['ann'],
  )
})

test(
  'an answer is checked, and a topic that the mesh does not know is left out',
  slow,
  async (t) => {
    const { ann, ben } = await pair(t, everything)
    lie(ann, { types: ['b', 'mesh-gossip', 'a', 'a'], topics: ['invented', 'models'] })
    assert.deepEqual(linesOf(await ben.network.services({ topic: 'models' })), [
      'ann: a,b / models',
    ])
    assert.deepEqual(linesOf(await ben.network.services({ topic: 'invented' })), [])
    for (const types of [['\u001b[2J'], Array.from({ length: 2049 }, (_, i) => `type-${i}`), 'a']) {
      lie(ann, { types, topics: [] })
      const { agents, unanswered } = await ben.network.services()
      assert.deepEqual([agents, unanswered[0]?.reason], [[], 'FABRIC_PAYLOAD'])
    }
  },
)
