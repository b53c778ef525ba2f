// How roles that nobody has named arise, add up, and are asked for.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { emptyBytes, utf8Encode } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { MeshKey } from '@myelin/identity'
import { coreOf } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import {
  type CreateAgentOptions,
  createAgent,
  localControl,
  type NodeAgent,
} from '../../src/index.ts'

let agents = 0

async function boot(t: TestContext, options: CreateAgentOptions = {}): Promise<NodeAgent> {
  agents += 1
  const agent = await createAgent({ listen: [`/memory/default-roles-${agents}`], ...options })
  t.after(() => agent.close({ drainMs: 0 }))
  return agent
}

const rolesAt = (host: NodeAgent, peer: NodeAgent) =>
  host
    .peers()
    .find(({ agent }) => agent === peer.id)
    ?.roles.toSorted()
    .join()

async function trustAdd(
  agent: NodeAgent,
  params: { agent: string; addedRoles?: string[]; name?: string },
) {
  await using control = localControl({ agent, clock: systemClock })
  return await control.call('trust-add', params)
}

test('a refusal names the missing role at both ends, and its command grants it', async (t) => {
  const [host, guest] = [await boot(t), await boot(t)]
  await guest.join(await host.invite())
  host.handle('coordination', ({ payload }) => payload)
  const ask = () => guest.request(host.id, 'coordination', { action: 'x', body: emptyBytes })
  const hint = `the role worker is missing; to grant it, run: myelin trust add ${guest.id} --add-role worker`
  await assert.rejects(ask(), (error: Error) => error.message.endsWith(hint))
  assert.equal(host.security.log.recent().at(-1)?.hint, hint)
  const { roles } = await trustAdd(host, { agent: guest.id, addedRoles: ['worker'] })
  assert.deepEqual(roles, ['peer', 'worker'])
  await eventually(() => ask().then(Boolean, () => false))
})

test('a second token adds its role and the counterpart, also in an open session', async (t) => {
  const [host, guest] = [await boot(t), await boot(t)]
  for (const roles of [['peer'], ['worker'], ['subscriber']])
    await guest.join(await host.invite({ roles }))
  assert.deepEqual(host.trust.get(guest.id)?.roles, ['peer', 'worker', 'subscriber'])
  assert.deepEqual(guest.trust.get(host.id)?.roles, ['peer', 'dispatcher', 'publisher'])
  assert.deepEqual(await host.security.invitations(), [])
})

test('a token does not undo the roles that an operator has named by hand', async (t) => {
  const [host, guest] = [await boot(t), await boot(t)]
  const token = await host.invite({ roles: ['member', 'worker'] })
  await host.trust.add({ agent: guest.id, roles: ['observer'] })
  await guest.trust.add({ agent: host.id, roles: ['observer'] })
  await guest.join(token)
  assert.deepEqual([rolesAt(host, guest), rolesAt(guest, host)], ['observer', 'observer'])
})

test('a join takes nothing from an agent that its certificate has connected', async () => {
  await using swarm = await CertifiedSwarm.open()
  const [{ agent: host }, { agent: guest }] = [
    await swarm.agent('host'),
    await swarm.agent('guest'),
  ]
  await guest.connect(host.addresses[0] as string)
  await guest.join(await host.invite({ roles: ['worker'] }))
  await eventually(async () => {
    await guest.connect(host.id).catch(() => {})
    return `${rolesAt(host, guest)} ${rolesAt(guest, host)}` === 'member,worker dispatcher,member'
  })
})

test('a member of the mesh stays one when it is named, or joins with a plain token', async (t) => {
  const mesh = { key: MeshKey.generate(systemRandom).toText(), admission: 'accept' } as const
  const [host, named, joined] = [
    await boot(t, { mesh }),
    await boot(t, { mesh }),
    await boot(t, { mesh }),
  ]
  await trustAdd(host, { agent: named.id, name: 'laptop' })
  await named.connect(host.addresses[0] as string)
  await joined.join(await host.invite())
  const all = () => [rolesAt(host, named), rolesAt(host, joined), rolesAt(joined, host)]
  assert.deepEqual(all(), ['member', 'member', 'member'])
})

test('an added role does not make the roles of a pass permanent', async (t) => {
  const mesh = { key: MeshKey.generate(systemRandom).toText(), admission: 'accept' } as const
  const [host, laptop] = [await boot(t, { mesh }), await boot(t, { mesh })]
  await laptop.connect(host.addresses[0] as string)
  const { roles } = await trustAdd(host, { agent: laptop.id, addedRoles: ['approver'] })
  assert.deepEqual(
    [roles, host.trust.get(laptop.id)?.roles],
    [['approver', 'member'], ['approver']],
  )
})

test('a pass adds nothing to roles that were fixed by hand, or stored by an earlier version', async (t) => {
  const mesh = { key: MeshKey.generate(systemRandom).toText(), admission: 'accept' } as const
  const [old, demoted, store] = [await boot(t, { mesh }), await boot(t, { mesh }), memoryStore()]
  const entry = { agent: old.id, roles: ['worker'], source: 'token', addedMs: 1 }
  await store.put('trust.json', utf8Encode(JSON.stringify([entry])))
  const host = await boot(t, { mesh, store })
  await host.trust.add({ agent: demoted.id, roles: ['observer'] })
  await host.join(await demoted.invite(), { roles: ['observer'] })
  await old.connect(host.addresses[0] as string)
  await eventually(() => rolesAt(host, old) !== undefined)
  assert.deepEqual([rolesAt(host, old), rolesAt(host, demoted)], ['worker', 'observer'])
})

test('the trust of a join outlasts an entry in peers, on both sides', async (t) => {
  const [store, other] = [memoryStore(), await boot(t)]
  for (const isIssuer of [true, false]) {
    const listing = await boot(t, { store, peers: other.addresses })
    await (isIssuer ? other.join(await listing.invite()) : listing.join(await other.invite()))
    await listing.close()
    const later = await boot(t, { store })
    assert.deepEqual(later.trust.get(other.id)?.roles, ['peer'])
    await later.trust.lapse(other.id)
    await later.close()
  }
})

test('promoting an introducer does not promote those that it has introduced', async (t) => {
  const [host, ann, ben] = [await boot(t), await boot(t), await boot(t)]
  for (const one of [ann, ben]) await one.join(await host.invite({ isSwarm: true }))
  await eventually(() => ann.trust.get(ben.id) !== undefined)
  const granted = () => Object(coreOf(ann).security.access.judge.preview(ben.id)).roles
  await ann.trust.add({ agent: host.id, roles: ['member'] })
  assert.deepEqual(granted(), ['peer'])
  await ann.trust.add({ agent: host.id, roles: ['relay'] })
  assert.deepEqual(granted(), [])
})

test('a policy without the default role refuses a plain invitation and a plain join', async (t) => {
  const strict = await boot(t, { policy: { reader: { sends: ['echo'], receives: ['echo'] } } })
  const other = await boot(t)
  const refusal = { code: 'NODE_JOIN', message: /no role peer.*name one of reader/ }
  await assert.rejects(strict.invite(), refusal)
  const token = await other.invite()
  await assert.rejects(strict.join(token), refusal)
  assert.equal(await strict.join(token, { roles: ['reader'] }), other.id)
})

test('health lists the members of an earlier version until their role is named', async (t) => {
  const [old, named, store] = [await boot(t), await boot(t), memoryStore()]
  const entry = { agent: old.id, roles: ['member'], source: 'token', addedMs: 1 }
  await store.put('trust.json', utf8Encode(JSON.stringify([entry])))
  const first = await boot(t, { store })
  await first.trust.add({ agent: named.id, roles: ['member'] })
  await trustAdd(first, { agent: old.id, name: 'customer' })
  await first.close()
  const agent = await boot(t, { store })
  const listed = async () => (await agent.health()).lines.filter(({ about }) => about === 'trust')
  assert.deepEqual(agent.trust.get(old.id)?.roles, ['member'])
  assert.match((await listed())[0]?.says ?? '', new RegExp(`1 peer .*: customer ${old.id}$`))
  await agent.trust.add({ agent: old.id, roles: ['member'] })
  assert.deepEqual(await listed(), [])
})
