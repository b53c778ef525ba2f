// What a site takes from coordinators, and what its owner decides. No Python runs here.

import assert from 'node:assert/strict'
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { readerOf } from '@myelin/fixtures/agents/machines-scene'
import { sites } from '@myelin/learning/sites'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { idOf, type Program } from '../../src/feature/sites/program.ts'
import { encodeJson } from '../../src/feature/sites/protocol.ts'
import { statusOf } from '../../src/feature/sites/site-status.ts'

const programOf = (text: string): Program => ({ name: 'a.py', files: [{ path: 'a.py', text }] })
const [first, second] = [programOf('first = 1\n'), programOf('second = 2\n')]
const run = 'ab'.repeat(16)
const slow = { tags: ['slow'] }

async function scene(t: TestContext) {
  const homes = await homesOf(t, ['lab', 'other', 'north'])
  const { at, home } = homes
  const siteOf = async () => (await at('north').features.open(sites)).site
  const setup = {
    terms: { data: home('north'), isPrivate: false, fellows: [] },
    launch: { python: join(home('north'), 'no-python'), environment: {}, command: [] },
  }
  const site = await siteOf()
  await site.join(await at('lab').invite(), setup, t.signal)
  await site.start()
  const trainer = await createAgent({ listen: [`/memory/${home('trainer').replaceAll('/', '-')}`] })
  t.after(() => trainer.close({ drainMs: 0 }))
  /** With a `sitesMin` of 2, the experiment never begins. */
  const offer = async (from: NodeAgent, program: Program, { by = trainer, sitesMin = 2 } = {}) => {
    const { board } = await from.features.open(sites)
    const named = [{ agent: at('north').id, token: await by.invite({ roles: ['worker'] }) }]
    const terms = { trainer: by.id, run, program, sites: named, sitesMin, hasBegun: false }
    const states: string[] = []
    void (async () => {
      for await (const one of board.offer(terms, t.signal))
        if (one.event === 'site') states.push([one.state, one.detail].join(' ').trim())
    })()
    return { states, reach: (state: RegExp) => eventually(() => state.test(states.at(-1) ?? '')) }
  }
  const listed = async () =>
    (await statusOf(await siteOf())).programs.map(({ digest, state }) => [digest, state])
  return { ...homes, site, siteOf, setup, offer, listed }
}

test('an approval on the dashboard holds only for the source that was shown', async (t) => {
  const { at, offer, listed } = await scene(t)
  await offer(at('lab'), first)
  const { view } = (await readerOf(at('north'), 'sites')) ?? assert.fail()
  const cards = async () => (await view.needs?.({ nameOf: () => 'lab' }))?.cards ?? []
  const card = await eventually(async () => (await cards())[0])
  assert.deepEqual(
    [card.kind, card.listings],
    [
      'New program',
      [{ kind: 'code', title: 'Source', text: 'a.py:\n   1  first = 1', isUnfolded: true }],
    ],
  )
  const swapped = await offer(at('lab'), second)
  await eventually(async () => (await cards())[0]?.key.endsWith(idOf(second).digest))
  const { name, given } = card.actions?.[0] ?? assert.fail()
  assert.equal(await view.act?.(name, given), 'a.py is approved.')
  assert.deepEqual(await listed(), [
    [idOf(second).digest, 'waiting'],
    [idOf(first).digest, 'approved'],
  ])
  assert.deepEqual(
    (await cards()).map(({ kind }) => kind),
    ['Changed program'],
  )
  await swapped.reach(/^approval/)
  await assert.rejects(async () => view.act?.('approve', { name: 'a.py', digest: '0'.repeat(64) }))
})

test(
  'only a joined coordinator offers programs, and only named sites get them',
  slow,
  async (t) => {
    const { at, offer, listed } = await scene(t)
    const unjoined = await offer(at('other'), second)
    await (await offer(at('lab'), first)).reach(/^approval/)
    await unjoined.reach(/^away/)
    assert.deepEqual(
      [await listed(), unjoined.states],
      [
        [[idOf(first).digest, 'waiting']],
        ['away its agent is connected, but asks for no experiment; has it run "myelin site join"?'],
      ],
    )
    await at('other').features.open(sites)
    const ask = async (request: object) => {
      const { payload } = await at('other').request(
        at('lab').id,
        'myelin-site',
        encodeJson(request),
      )
      return JSON.parse(Buffer.from(payload as Uint8Array).toString())
    }
    assert.deepEqual(await ask({ action: 'program', run }), {})
    assert.deepEqual((await ask({ action: 'poll', reports: [] })).offers, [])
    assert.deepEqual(await ask({ action: 'poll' }), { fault: 'request_malformed' })
  },
)

test('an experiment cannot make a site forget a peer that it trusts', slow, async (t) => {
  const { at, site, offer } = await scene(t)
  await site.allow(first)
  const before = at('north').trust.list()
  await (await offer(at('lab'), first, { by: at('other'), sitesMin: 1 })).reach(/^failed .* trusts/)
  assert.deepEqual(at('north').trust.list(), before)
})

test('a stored program that was changed does not run, and the health says so', slow, async (t) => {
  const { at, home, site, offer } = await scene(t)
  await site.allow(first)
  const path = join(home('north'), `myelin-site/programs/a.py.${idOf(first).digest}.json`)
  const stored = readFileSync(path, 'utf8')
  const faults = async () =>
    (await at('north').features.health()).flatMap(({ state, says }) =>
      state === 'fault' ? says : [],
    )
  chmodSync(path, 0o666)
  assert.match((await faults()).join(), /can be changed by another user/)
  chmodSync(path, 0o600)
  writeFileSync(path, stored.replace('first = 1', 'first = 2'))
  await (await offer(at('lab'), first, { sitesMin: 1 })).reach(/^failed/)
  assert.match((await faults()).join(), /does not have the digest in its name/)
  assert.equal(existsSync(join(home('north'), 'myelin-site-run')), false)
})

test('a restored site keeps its terms, and has no approvals', slow, async (t) => {
  const { site, siteOf, setup, save, restore, listed } = await scene(t)
  await site.allow(first)
  await save('north')
  assert.match(await restore('north'), /has no approved programs/)
  assert.deepEqual([await listed(), (await (await siteOf()).require()).terms], [[], setup.terms])
})

test(
  'a second join cannot drop the terms, and the end keeps the privacy account',
  slow,
  async (t) => {
    const { at, home, site, siteOf, setup } = await scene(t)
    const token = await at('other').invite()
    await assert.rejects(site.join(token, setup, t.signal), /is a site already/)
    await site.join(token, {}, t.signal)
    await site.allow(first)
    const account = join(home('north'), 'privacy-account.json')
    writeFileSync(account, '{}')
    await at('north').features.end(sites)
    await assert.rejects((await siteOf()).require(), /is no site/)
    assert.deepEqual(
      [existsSync(account), existsSync(join(home('north'), 'myelin-site'))],
      [true, false],
    )
    assert.equal(at('north').trust.list().length, 2)
  },
)

test(
  'a relay that becomes the coordinator gets only that role, until the site leaves',
  slow,
  async (t) => {
    const { at, site } = await scene(t)
    const [{ trust }, agent] = [at('north'), at('other').id]
    await trust.add({ agent, roles: ['relay'], source: 'configuration', addedMs: 1 })
    await site.join(await at('other').invite(), {}, t.signal)
    assert.deepEqual(trust.get(agent)?.roles, ['relay', 'coordinator'])
    await site.leave()
    const { roles, source } = trust.get(agent) ?? {}
    assert.deepEqual([roles, source], [['relay'], 'configuration'])
  },
)
