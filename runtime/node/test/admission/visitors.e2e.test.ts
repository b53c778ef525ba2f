import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { builtInFeatures } from '@myelin/agent/features'
import { decodeJoinToken } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { ownTypes } from '../../../../packages/wire/src/message-types/feature-types.ts'
import { type CreateAgentOptions, coreOf, createAgent, type NodeAgent } from '../../src/index.ts'

async function openSite(t: TestContext, options: CreateAgentOptions = {}): Promise<NodeAgent> {
  const site = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'], ...options })
  t.after(() => site.close())
  site.handle('json', ({ from }) => site.security.userOf(from) ?? 'nobody')
  return site
}

async function whoIs(page: NodeAgent, site: NodeAgent): Promise<unknown> {
  return (await page.request(site.id, 'json', 'who?')).payload
}

test('a site gives any number of tokens, each works once, and nothing of a visit is stored', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-site-'))
  const site = await openSite(t, { home })
  t.after(() => rmSync(home, { recursive: true, force: true }))
  const token = await site.invite({ user: 'Zoë 7' })
  for (let count = 0; count < 1100; count += 1) await site.invite({ user: 'other' })
  await using page = await createAgent()
  await using thief = await createAgent()
  await page.join(token)
  assert.equal(await whoIs(page, site), 'Zoë 7')
  await assert.rejects(thief.join(token), { code: 'SESSION_TOKEN_UNKNOWN' })
  assert.deepEqual([site.trust.list(), site.security.invitations()], [[], []])
  await site.close()
  const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  )
  for (const { parentPath, name } of files)
    assert.ok(!readFileSync(join(parentPath, name), 'latin1').includes(page.id), name)
})

test('a visit ends with its token, unless the page has shown a later one', async (t) => {
  const site = await openSite(t)
  await using brief = await createAgent()
  await using renewed = await createAgent()
  const inviting = { user: 'ada', lifetimeMs: 1500 }
  await renewed.join(await site.invite(inviting))
  await renewed.join(await site.invite({ user: 'ada' }))
  await brief.join(await site.invite(inviting))
  await eventually(() => site.peers().length === 1)
  await assert.rejects(whoIs(brief, site), { code: 'SESSION_NOT_TRUSTED' })
  assert.deepEqual([site.security.userOf(brief.id), await whoIs(renewed, site)], [undefined, 'ada'])
})

test('the token of another user ends what a page has begun, also if it has other trust', async (t) => {
  const site = await openSite(t)
  await using page = await createAgent()
  await page.join(await site.invite())
  await page.join(await site.invite({ user: 'ada' }))
  const ends: unknown[] = []
  using _ = site.sessions.watch(({ kind }) => kind === 'disconnected' && ends.push(kind))
  const token = decodeJoinToken(await site.invite({ user: 'ben' }))
  assert.ok(token.ok)
  await page.security.show(site.id, token.value.secret).catch(() => {})
  await eventually(() => ends.length === 1)
  assert.equal(site.security.userOf(page.id), 'ben')
})

test('a request without a login gets no token', async (t) => {
  const site = await openSite(t)
  for (const user of [undefined, null, '', 7, 'two\nlines', 'x'.repeat(257)])
    await assert.rejects(site.invite({ user } as never), { code: 'NODE_JOIN' }, `${user}`)
})

test('a visitor reaches no feature of the agent, and gets no broadcast', async (t) => {
  const site = await openSite(t)
  await using page = await createAgent()
  await page.join(await site.invite({ user: 'ada' }))
  const gate = coreOf(site).security.access.judge.gateOf(page.id)
  const types = builtInFeatures.flatMap(({ messageTypes = [], reservedTypes = [] }) => [
    ...messageTypes.map((type) => (typeof type === 'string' ? type : type.name)),
    ...reservedTypes,
  ])
  types.push(...ownTypes)
  assert.deepEqual(
    types.filter((type) => gate?.maySend(type, '') !== false),
    [],
  )
  assert.equal(gate?.maySend('json', ''), true)
  assert.deepEqual((await site.broadcast('json', 'internal')).delivered, [])
})
