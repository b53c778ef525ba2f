import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { heldMax, type Roster, readRoster, strangerEntriesMax } from '@myelin/assistants'
import { systemRandom as random } from '@myelin/base/system'
import {
  callTool,
  folderOf,
  type Laptop,
  openAgent,
  openLaptop,
  openLiar,
} from '@myelin/fixtures/assistants/assistants-scene'
import { AgentKeys } from '@myelin/identity'
import { openHome } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { admissionOf } from '../../src/feature/directory/machine-admission.ts'

const slow = { tags: ['slow'] }
const minute = { forMs: 60_000 }

/** What counts at the laptop of all that another machine has told. */
async function counted({ coder }: Laptop) {
  const who = (await coder.who())
    .map(({ address }) => address)
    .filter((one) => !one.endsWith('@laptop'))
  return { who, leases: (await coder.leases()).leases.map(({ pattern }) => pattern) }
}
const nothing = { who: [], leases: [] }
const everything = { who: ['human@other', 'guest@other'], leases: ['src'] }

test('the roster of a stranger counts from its acceptance until its refusal', async (t) => {
  const laptop = await openLaptop(t)
  const { coder, human } = laptop
  const liar = await openLiar(t, laptop)
  await liar.tell({ leases: [{}] })
  assert.deepEqual(await counted(laptop), nothing)
  assert.doesNotMatch(await callTool(coder, 'status'), /other/)
  await assert.rejects(coder.send({ to: 'guest', text: 'a diff' }), {
    message: /^there is no "guest"; write to one of: coder@laptop$/,
  })
  await assert.rejects(
    coder.lease({ pattern: 'a', ...minute, handTo: 'guest@other' }),
    /not accepted/,
  )
  assert.equal((await coder.lease({ pattern: 'src', ...minute })).isHeld, true)
  await coder.release('src')

  await human.decide(liar.owner, true)
  assert.deepEqual(await counted(laptop), everything)
  const id = await liar.write(coder.id, { text: 'Hello.' })
  assert.equal((await coder.inbox()).unread, 1)
  await coder.read([id])
  await coder.shown([id])
  await liar.write(coder.id, { text: 'Not read yet.' })

  await human.decide(liar.owner, false)
  await liar.tell({ leases: [{}] })
  assert.deepEqual(await counted(laptop), nothing)
  assert.equal((await coder.inbox()).unread, 0)
  for (const draft of [{ to: 'guest@other' }, { to: '', replyTo: id }])
    await assert.rejects(coder.send({ ...draft, text: 'Hello.' }), { code: 'ASSISTANT_UNKNOWN' })
})

test('what a removed machine has told leaves, and stays away when it is trusted again', async (t) => {
  const laptop = await openLaptop(t)
  const liar = await openLiar(t, laptop)
  await liar.accept({ leases: [{}] })
  const wish = { ...liar.lease({ pattern: 'docs' }), ...minute }
  liar.agent.types.register(laptop.agent.types.get('assistant-lease') as never)
  await liar.agent.request(laptop.agent.id, 'assistant-lease', { kind: 'take', wish })
  await liar.write(laptop.coder.id, { text: 'Wait.' }, { by: AgentKeys.generate(random) })
  assert.deepEqual((await counted(laptop)).leases, ['docs', 'src'])
  assert.equal((await laptop.human.overview()).needs.length, 1)

  await laptop.agent.trust.remove(liar.agent.id)
  await liar.agent.close({ drainMs: 0 })
  await laptop.agent.trust.add({
    agent: liar.agent.id,
    roles: ['member'],
    source: 'manual',
    addedMs: 0,
  })
  assert.deepEqual(await counted(laptop), nothing)
  assert.deepEqual((await laptop.human.overview()).needs, [])
})

test(
  'an accepted machine outlasts a restart, unless it was removed in the meantime',
  slow,
  async (t) => {
    const home = join(folderOf(t), 'laptop')
    const first = await openLaptop(t, { home })
    const liar = await openLiar(t, first)
    await liar.accept({ leases: [{}] })
    await liar.agent.close({ drainMs: 0 })
    await first.agent.close({ drainMs: 0 })
    const second = await openLaptop(t, { home })
    assert.deepEqual(await counted(second), everything)
    await second.agent.close({ drainMs: 0 })

    const stopped = await openHome({ path: home, random })
    await stopped.trust.remove(liar.agent.id)
    await stopped.close()
    assert.deepEqual(await counted(await openLaptop(t, { home })), nothing)
  },
)

test('a letter to a stranger leaves only when the person accepts its owner', slow, async (t) => {
  const { agent, coder, human } = await openLaptop(t)
  const other = await openAgent(t, { name: 'other' })
  await other.join(await agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const guest = await other.assistants.join({ name: 'guest', client: 'kit', project: 'shop' })
  const theirs = await other.assistants.human()
  const send = () => coder.send({ to: 'guest@other', text: 'Hello.' }).catch(() => undefined)
  await eventually(async () => (await send())?.state === 'held')
  const [need] = (await human.overview()).needs
  assert.deepEqual([need?.kind, (await theirs.overview()).needs], ['stranger', []])
  await human.decide(need?.id as string, true)
  await eventually(async () => (await theirs.overview()).needs.length === 1)

  // The other machine would refuse to keep leases, so it is not asked.
  assert.equal((await coder.lease({ pattern: 'a', ...minute })).keeper, 'laptop')
  await coder.release('a')
  await theirs.decide((await theirs.overview()).needs[0]?.id as string, true)
  assert.equal((await guest.inbox()).unread, 1)
  for (const assistant of [coder, guest])
    await eventually(async () => (await assistant.who()).some(({ project }) => project === 'shop'))
  assert.equal((await guest.lease({ pattern: 'src', ...minute })).isHeld, true)
  const { isHeld, leases } = await coder.lease({ pattern: 'src/a.ts', ...minute })
  assert.deepEqual([isHeld, leases[0]?.holderName], [false, 'guest@other'])
})

test(
  'a stranger is told addresses and nothing else, and a refused owner nothing',
  slow,
  async (t) => {
    const laptop = await openLaptop(t)
    await laptop.agent.assistants.join({ client: 'claude', project: 'merger' })
    await laptop.coder.status({ task: 'drafting' })
    await laptop.coder.lease({ pattern: 'offer.md', ...minute })
    const [liar, friend] = [await openLiar(t, laptop), await openLiar(t, laptop)]
    const textOf = (rosters: readonly Roster[]) =>
      Buffer.concat(
        rosters.flatMap(({ machine, seats, leases }) => [machine, ...seats, ...leases]),
      ).toString()
    await liar.tell()
    await friend.accept()
    await eventually(
      () => liar.heard.length > 0 && /drafting.*offer\.md/s.test(textOf(friend.heard)),
    )
    assert.doesNotMatch(textOf(liar.heard), /merger|shop|claude|drafting|offer/)
    const card = readRoster(laptop.agent.id, liar.heard[0] as Roster)
    assert.deepEqual(
      [card?.ownerName, card?.assistants.map(({ author }) => author.name)],
      ['undisclosed', ['coder']],
    )

    await laptop.human.decide(friend.owner, false)
    await friend.agent.sessions.ping(laptop.agent.id)
    const [cards, rosters] = [liar.heard.length, friend.heard.length]
    await eventually(() => liar.heard.length > cards + 1)
    assert.equal(friend.heard.length, rosters)
  },
)

test('anonymous callers and dark domains are no machines with assistants', () => {
  const grant = {
    isAdmitted: true,
    roles: [],
    capabilities: undefined,
    expiresMs: undefined,
  } as const
  const admissions = (['guest', 'name', 'token'] as const).map((by) =>
    admissionOf({ ...grant, by }),
  )
  assert.deepEqual(admissions, ['shut-out', 'shut-out', 'admitted'])
})

test('a machine whose certificate has lapsed keeps its letters, unlike a revoked one', () => {
  const admissions = ['certificate_expired', 'revocation_unknown', 'certificate_revoked'].map(
    (reason) => admissionOf({ isAdmitted: false, step: 'certificate', reason }),
  )
  assert.deepEqual(admissions, ['lapsed', 'lapsed', 'shut-out'])
})

test('a stranger has bounded room, however many owners it makes up', slow, async (t) => {
  const laptop = await openLaptop(t)
  const [liar, second] = [await openLiar(t, laptop), await openLiar(t, laptop)]
  for (let i = 0; i < heldMax + 5; i += 1)
    await liar.write(laptop.coder.id, { text: 'Hello.' }, { by: AgentKeys.generate(random) })
  await second.write(laptop.coder.id, { text: 'Hello.' })
  assert.equal((await laptop.human.overview()).needs.length, heldMax + 1)
  await liar.accept({ leases: Array.from({ length: 300 }, (_, i) => ({ pattern: `file-${i}` })) })
  assert.equal((await counted(laptop)).leases.length, strangerEntriesMax)
})
