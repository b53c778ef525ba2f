// Invitations that cannot be used, and colleagues who want more than they were given.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { stateMachine } from '@myelin/assistants'
import { type Logger, silentLogger } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { Ed25519KeyPair } from '@myelin/crypto'
import { type AgentId, AgentKeys, agentIdOf, type EnvelopeSigner, MeshKey } from '@myelin/identity'
import { coreOf, openHome } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { encodeInvitation, readInvitation } from '../../src/feature/team/invitation-text.ts'
import { signNote } from '../../src/feature/team/machine-note.ts'
import { decisionType } from '../../src/feature/team/team-news.ts'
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
const code = 'ASSISTANT_TEAM'

async function twoOwners(t: TestContext) {
  return [
    await openMachine(t, 'laptop', newOwner()),
    await openMachine(t, 'pc', newOwner()),
  ] as const
}

/** A note that `signer` signs, with a statement of the owner of `key` about the machine `about`. */
async function noteOf(signer: TeamMachine, key: string, about: AgentId = signer.agent.id) {
  const { keys } = await openHome({ store: signer.settings.store, random })
  return await noteBy(keys, key, signer.settings.listen, about)
}

async function noteBy(
  signer: EnvelopeSigner & { agent: AgentId },
  key: string,
  addresses: string[],
  about = signer.agent,
) {
  const meshKey = MeshKey.fromText(key)
  assert.ok(meshKey.ok)
  const pair = Ed25519KeyPair.fromSeed(meshKey.value.ownerSeed())
  const { publicKey } = pair
  const owner = {
    agent: agentIdOf(publicKey),
    publicKey,
    sign: (bytes: Uint8Array) => pair.sign(bytes),
  }
  const atMs = Date.now() + 1000
  const claim = { machine: 'server', owner: 'anna' }
  const statement = await stateMachine(claim, { signer: owner, about, nowMs: atMs, random })
  return await signNote({ statement, addresses }, { signer, atMs, random })
}

test('an invitation lets in one owner, who may repeat it, and reaches no log', slow, async (t) => {
  const logged: string[] = []
  const log: Logger['log'] = (...entry) => void logged.push(JSON.stringify(entry))
  const logger: Logger = { ...silentLogger, log, child: () => logger }
  const laptop = await openMachine(t, 'laptop', newOwner(), { logger })
  const pc = await openMachine(t, 'pc', newOwner(), { logger })
  const third = await openMachine(t, 'third', newOwner(), { logger })
  const { token } = await laptop.team.invite()
  assert.deepEqual(await pc.team.join(`Here: ${token}.`), await pc.team.join(token))
  await assert.rejects(third.team.join(token), { code, message: /has been used/ })
  assert.deepEqual(third.agent.trust.list(), [])
  assert.deepEqual((await third.team.list()).colleagues, [])
  await invite(laptop, third)
  await assert.rejects(third.team.join(token), { code, message: /has been used/ })
  assert.ok(!logged.join().includes(token.slice(-60, -20)))
})

test('a wrong token says what is wrong, and the right one still works', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  const { token, expiresMs } = await laptop.team.invite()
  const wrong = [
    [token.slice(0, -3), /is damaged/],
    ['', /no invitation/],
    [await laptop.agent.invite(), /for "myelin join"/],
    [laptop.key, /a mesh key/],
  ] as const
  for (const [text, message] of wrong) await assert.rejects(pc.team.join(text), { code, message })
  assert.throws(() => readInvitation(token, expiresMs), { code, message: /has expired/ })
  await assert.rejects(laptop.team.join(token), { code, message: /your own/ })
  await assert.rejects(pc.agent.join(token), { code: 'NODE_JOIN' })
  await assert.rejects(pc.team.rename('Ben Meyer'), { code })
  await laptop.agent.close({ drainMs: 0 })
  await assert.rejects(pc.team.join(token), { code, message: /cannot reach.*stays valid/ })
  assert.deepEqual(pc.agent.trust.list(), [])
  const again = await reopen(t, laptop)
  await pc.team.join(token)
  await sees(pc, again)
})

test(
  'an invitation from before a refusal does not undo it, and a new one does',
  slow,
  async (t) => {
    const [laptop, pc] = await twoOwners(t)
    const spare = await laptop.team.invite()
    await laptop.human.decide(await invite(laptop, pc), false)
    await shutsOut(laptop, pc)
    await assert.rejects(pc.team.join(spare.token), { code })
    await shutsOut(laptop, pc)
    await invite(laptop, pc)
    await sees(pc, laptop)
  },
)

test('a colleague may send what assistants need, and nothing else', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  await invite(laptop, pc)
  await sees(pc, laptop)
  for (const [at, other] of [
    [laptop, pc],
    [pc, laptop],
  ] as const) {
    const gate = coreOf(at.agent).security.access.judge.gateOf(other.agent.id)
    const types = ['assistant-letter', 'data', 'vault-parcel', 'cluster-frame', 'mesh-members']
    assert.deepEqual(
      types.filter((type) => gate?.maySend(type)),
      ['assistant-letter'],
    )
    assert.equal(gate?.mayBeTold('data', 'topic/news'), false)
    assert.deepEqual(at.agent.mesh?.members(), [])
  }
})

test('a colleague brings in no third owner, and claims no machine of another', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  const server = await addMachine(t, 'server', laptop)
  const third = await openMachine(t, 'third', newOwner())
  const ben = await invite(laptop, pc)
  const carl = await invite(pc, third)
  const decision = {
    about: 'owner',
    id: carl,
    name: 'carl',
    isAccepted: true,
    atMs: 2 ** 50,
  } as const
  const machines = [
    await noteOf(third, third.key),
    await noteOf(pc, pc.key, third.agent.id),
    await noteOf(pc, pc.key, server.agent.id),
  ]
  const lies = { machines, decisions: [decisionType.encode(decision)], name: 'x', namedMs: 2 ** 50 }
  const tell = (own: Uint8Array) =>
    pc.agent.request(laptop.agent.id, 'assistant-team', { own, ...lies })
  await tell(await noteOf(pc, pc.key))
  await assert.rejects(tell(await noteOf(pc, third.key)), /has not accepted/)
  await assert.rejects(tell(await noteOf(server, server.key)), /not its own/)
  const { own, colleagues } = await laptop.team.list()
  assert.notEqual(own.name, 'x')
  assert.deepEqual(
    colleagues.map(({ id, machines }) => [id, machines.length]),
    [[ben, 1]],
  )
  assert.equal(laptop.agent.trust.get(third.agent.id), undefined)
  assert.equal(laptop.agent.trust.get(server.agent.id)?.source, 'mesh')
})

test('a machine of a colleague that changes its owner counts for nothing', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  await invite(laptop, pc)
  await sees(pc, laptop)
  const key = newOwner()
  const other = await reopen(t, {
    ...pc,
    key,
    settings: { ...pc.settings, mesh: { ...pc.settings.mesh, key } },
  })
  const troubles = async () =>
    (await other.agent.health()).lines.filter(({ check }) => check === 'team')
  await eventually(async () => /has not accepted yours/.test((await troubles())[0]?.says ?? ''))
  const { machines, needs } = await laptop.human.overview()
  const { id } = (await other.team.list()).own
  assert.deepEqual([machines.filter(({ ownerId }) => ownerId === id), needs], [[], []])
  await invite(laptop, other)
  await sees(other, laptop)
})

test('an open invitation keeps no machine of a removed colleague trusted', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  const ben = await invite(laptop, pc)
  await laptop.team.invite()
  // The last of them push the first out of the list of Ben's machines.
  for (let batch = 0; batch < 2; batch += 1) {
    const machines = []
    for (let count = 0; count < 15; count += 1)
      machines.push(await noteBy(AgentKeys.generate(random), pc.key, []))
    const news = { own: await noteOf(pc, pc.key), machines, decisions: [] }
    await pc.agent.request(laptop.agent.id, 'assistant-team', news)
  }
  await laptop.human.decide(ben, false)
  assert.equal(laptop.agent.trust.list().length, 0)
})

test('an invitation does not undo the later refusal of a stranger', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  const { token } = await laptop.team.invite()
  await pc.agent.join(await laptop.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const { ownerId } = await eventually(async () =>
    (await laptop.human.overview()).machines.find(({ isOwn }) => !isOwn),
  )
  await laptop.human.decide(ownerId, false)
  await assert.rejects(pc.team.join(token), { code, message: /removed after it was made/ })
  await invite(laptop, pc)
  await sees(pc, laptop)
})

test('an invitation does not make its machine the host of a swarm', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  const { id } = (await laptop.team.list()).own
  const token = encodeInvitation(id, await laptop.agent.invite({ isSwarm: true }))
  await assert.rejects(pc.team.join(token), { code, message: /is malformed/ })
})

test('addresses that are none do not keep a colleague from being removed', slow, async (t) => {
  const [laptop, pc] = await twoOwners(t)
  const ben = await invite(laptop, pc)
  const addresses = ['/ip4/x', '/ip6/%/tcp/99999', '/dns/', '/tunnel/x/y', '/libp2p/x', '/memory//']
  const machines = [await noteBy(AgentKeys.generate(random), pc.key, addresses)]
  const news = { own: await noteOf(pc, pc.key), machines, decisions: [] }
  await pc.agent.request(laptop.agent.id, 'assistant-team', news)
  await laptop.human.decide(ben, false)
  await shutsOut(laptop, pc)
})
