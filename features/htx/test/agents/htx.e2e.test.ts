// An agent behind a web site: over real TLS on loopback.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { chromiumTemplates, encodeTemplate, type HelloTemplate } from '@myelin/htx/tls'
import { createAgent, localControl, type NodeAgent } from '@myelin/node'
import { skipWithoutTool, verifies } from '@myelin/testkit'

const skip = skipWithoutTool('openssl')
let folder = ''
let alice: NodeAgent
let bob: NodeAgent

before(async () => {
  if (skip !== false) return
  folder = mkdtempSync(join(tmpdir(), 'myelin-htx-'))
  const [key, cert, site] = ['key.pem', 'cert.pem', 'site'].map((name) => join(folder, name))
  const words = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']
  const names = [
    '-subj',
    '/CN=site',
    '-days',
    '2',
    '-keyout',
    key as string,
    '-out',
    cert as string,
  ]
  execFileSync('openssl', [...words, ...names], { stdio: 'ignore' })
  mkdirSync(site as string)
  writeFileSync(join(site as string, 'index.html'), '<h1>Recipes</h1>')
  const pem = [key, cert].map((path) => readFileSync(path as string, 'utf8'))
  alice = await createAgent({
    name: 'alice',
    listen: ['/ip4/127.0.0.1/tcp/0/htx'],
    htx: { site, padding: true },
    dtn: { isOn: true },
    tls: { key: pem[0] as string, cert: pem[1] as string },
  })
  const template = join(folder, 'browser.json')
  writeFileSync(template, encodeTemplate(chromiumTemplates[2] as HelloTemplate))
  bob = await createAgent({ name: 'bob', htx: { templateFile: template }, dtn: { isOn: true } })
})

after(async () => {
  await Promise.all([alice, bob].map((agent) => agent?.close({ drainMs: 0 })))
  if (folder !== '') rmSync(folder, { recursive: true })
})

const portOf = (agent: NodeAgent) => Number(/\/tcp\/(\d+)\/htx/.exec(agent.addresses[0] ?? '')?.[1])

function visit(path: string, headers = {}): Promise<string> {
  const options = {
    host: '127.0.0.1',
    port: portOf(alice),
    path,
    headers,
    rejectUnauthorized: false,
  }
  return new Promise((resolve, reject) => {
    const asked = request({ ...options, agent: false }, async (answer) => {
      const chunks: Buffer[] = []
      for await (const chunk of answer) chunks.push(chunk as Buffer)
      resolve(`${answer.statusCode} ${Buffer.concat(chunks)}`)
    })
    asked.on('error', reject).end()
  })
}

test('a visitor sees a web site, with a wrong ticket too', { skip }, async () => {
  verifies('R210')
  assert.equal(await visit('/'), '200 <h1>Recipes</h1>')
  for (const path of [
    '/../key.pem',
    '/%2e%2e/key.pem',
    '/%00',
    '//',
    '/%',
    `/${'a'.repeat(5_000)}`,
  ])
    assert.match(await visit(path), path === '//' ? /^200/ : /^404/, path)
  const cookie = `__Host-bn=${'A'.repeat(180)}`
  assert.equal(await visit('/', { cookie }), '200 <h1>Recipes</h1>')
})

test('an agent refuses a template that it cannot use', { skip }, async () => {
  const templateFile = join(folder, 'cert.pem')
  await assert.rejects(createAgent({ name: 'eve', htx: { templateFile } }), {
    code: 'NODE_CONFIGURATION',
    message: /htx\.templateFile .* is no template/,
  })
})

test('an agent with a ticket talks to the agent behind the site', { skip }, async () => {
  verifies('R214', 'R227')
  alice.handle('echo', ({ payload }) => payload)
  const notification = alice.messages('data').next()
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  assert.equal(bob.peers()[0]?.transport, 'htx')
  const payload = new Uint8Array(300_000).fill(5)
  const answer = await bob.request(alice.id, 'echo', payload)
  assert.deepEqual(new Uint8Array(answer.payload as Uint8Array), payload)
  await bob.send(alice.id, 'data', new Uint8Array([1, 2]))
  const { value } = await notification
  assert.deepEqual(value?.payload, new Uint8Array([1, 2]))
})

test('bundles, vaults and groups travel through the site too', { skip }, async () => {
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const payload = new TextEncoder().encode('all well')
  await bob.network.bundles?.node.send({
    destination: `dtn://${alice.id}/box`,
    payload,
    lifetimeMs: 60_000,
  })
  await using control = localControl({ agent: alice, clock: systemClock })
  assert.equal((await control.call('bundle-receive', {})).source, `dtn://${bob.id}/`)

  const board = await alice.vault.open('board')
  await board.set('task/1', 'write')
  await board.permit(bob.id, [{ may: ['read'] }])
  assert.equal((await bob.vault.join('board')).get('task/1'), 'write')

  const [group, invited] = [await alice.groups.create('team'), Promise.withResolvers<void>()]
  using _ = await bob.groups.watch(({ kind }) => kind === 'invited' && invited.resolve())
  await group.invite(bob.id)
  await invited.promise
  await (await bob.groups.join('team')).send('note', payload)
  const { value } = await group.messages().next()
  assert.deepEqual([value?.from, value?.payload], [bob.id, payload])
  assert.deepEqual(
    alice.peers().map(({ transport }) => transport),
    ['htx'],
  )
})

test('an invitation can name the address of an issued key', { skip }, async () => {
  const { addresses } = await alice.network.htx.issue('carol')
  await using control = localControl({ agent: alice, clock: systemClock })
  const { token } = await control.call('invite', { addresses: [...addresses] })
  await using carol = await createAgent({ name: 'carol' })
  assert.equal(await carol.join(token), alice.id)
})
