// Mail, clusters and jobs at a NATS that others operate: with each login, and under their limits.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  natsAccount,
  natsApi,
  natsCluster,
  natsLogins,
  operatorLogin,
} from '@myelin/fixtures/servers/nats-deployments'
import { natsServer, type Server } from '@myelin/fixtures/servers/servers'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'

const skip = skipWithoutTool('nats-server') || skipWithoutTool('openssl')
const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
const mailAgent = (engine: string): Promise<NodeAgent> =>
  createAgent({ listen: [], relay: { engine } })

async function complaintsOf(agent: NodeAgent): Promise<string> {
  const lines = (await agent.health()).lines.filter(
    ({ state, says }) => state !== 'ok' && says.includes('NATS'),
  )
  return lines.map(({ says, mend }) => `${says}; ${mend}`).join('\n')
}

/** Uses each feature once, and returns what health then says of NATS. */
async function useAll({ url, folder }: Server, query = ''): Promise<string> {
  const at = query === '' ? url : `${url}?${query}`
  const keyFile = join(folder, 'jobs.key')
  writeFileSync(keyFile, '5e'.repeat(32), { mode: 0o600 })
  await using bob = await mailAgent(at)
  await using alice = await createAgent({
    listen: [],
    relay: { engine: at },
    jobs: { at, keyFile },
    trust: [{ agent: bob.id, name: 'bob' }],
  })
  await bob.trust.add({
    agent: alice.id,
    name: 'alice',
    roles: ['member'],
    source: 'manual',
    addedMs: 0,
  })
  bob.handle('json', () => {})
  alice.jobs.work('echo', ({ input }) => input)
  assert.equal(await (await alice.jobs.submit('echo', 1)).result(), 1)
  await alice.mail.send(bob.id, 'json', 'hello', { receipt: 'read' })
  await alice.cluster.start([], { at })
  let isSeen = false
  alice.cluster.watch(({ kind }) => {
    isSeen ||= kind === 'value'
  })
  await eventually(async () => (await alice.cluster.put('key', Uint8Array.of(1))) && isSeen)
  return await complaintsOf(alice)
}

for (const [name, loginIn] of Object.entries(natsLogins))
  test(`all features log in by ${name}`, { skip }, async () => {
    using folder = newFolder()
    const { settings, query } = loginIn(folder.path)
    await using server = await natsServer(undefined, settings)
    assert.equal(await useAll(server, query), '')
    await using stranger = await mailAgent(server.url)
    assert.match(await complaintsOf(stranger), /Authorization Violation/)
  })

test('all features show a client certificate', { skip }, async () => {
  await using issuer = await natsServer('IP:127.0.0.1')
  const [cert, key] = [issuer.authority, join(issuer.folder, 'key.pem')]
  await using server = await natsServer(
    undefined,
    `tls { cert_file: "${cert}", key_file: "${key}", ca_file: "${cert}", verify: true }`,
  )
  const url = server.url.replace('nats:', 'tls:')
  assert.equal(await useAll({ ...server, url }, `ca=${cert}&cert=${cert}&key=${key}`), '')
  await using stranger = await mailAgent(`${url}?ca=${cert}`)
  assert.match(await complaintsOf(stranger), /cert=/)
})

const kept: Readonly<Record<string, readonly [account: string, server: string]>> = {
  'required sizes in a small account': ['max_bytes_required: true, max_file: 4MB, max_mem: 0', ''],
  'required sizes on a small server': ['max_bytes_required: true', 'max_file_store: 1GB'],
  'a size for each stream': ['max_bytes_required: true, disk_max_stream_bytes: 500KB', ''],
  'small batches and a short window': [
    'max_streams: 7',
    'limits { max_request_batch: 2, duplicate_window: "90s" }',
  ],
}

for (const [name, [account, limits]] of Object.entries(kept))
  test(`all features work with ${name}`, { skip }, async () => {
    await using server = await natsServer(
      undefined,
      natsAccount(`jetstream { ${account} }`),
      limits,
    )
    assert.equal(await useAll(server), '')
  })

test('all features work in an account with a tier for one replica', { skip }, async () => {
  using folder = newFolder()
  const R1 = { disk_storage: 4e6, streams: 10, consumer: 10, max_bytes_required: true }
  const { settings, query } = operatorLogin(folder.path, { tiered_limits: { R1 } })
  await using server = await natsServer(undefined, settings)
  assert.equal(await useAll(server, query), '')
})

for (const [limit, owner, settings] of [
  ['max_streams', 'account', natsAccount('jetstream { max_streams: 1 }')],
  ['max_consumers', 'account', natsAccount('jetstream { max_consumers: 1 }')],
  ['max_connections', 'account', natsAccount('jetstream: enabled, limits { max_connections: 1 }')],
  ['max_connections', 'server', 'max_connections: 1'],
  [
    'max_subscriptions',
    'account',
    natsAccount('jetstream: enabled, limits { max_subscriptions: 1 }'),
  ],
])
  test(`health names ${limit} of the ${owner}`, { skip }, async () => {
    await using server = await natsServer(undefined, settings)
    await using first = await mailAgent(server.url)
    await using second = await mailAgent(server.url)
    const said = async (): Promise<string> =>
      (await complaintsOf(first)) + (await complaintsOf(second))
    await eventually(async () => (await said()).includes(`raise the limit ${limit}`))
  })

test('health names the limit that keeps a cluster from watching', { skip }, async () => {
  await using server = await natsServer(undefined, natsAccount('jetstream { max_consumers: 1 }'))
  await using first = await createAgent({ listen: [] })
  await using second = await createAgent({ listen: [] })
  for (const { cluster } of [first, second]) {
    await cluster.start([], { at: server.url })
    cluster.watch(() => {})
  }
  await eventually(async () => (await complaintsOf(second)).includes('max_consumers'))
})

test('a leaf node that is alone is not taken for a cluster', { skip }, async () => {
  const remotes = `[{ url: "nats://127.0.0.1:${await freePort()}" }]`
  await using server = await natsServer(
    undefined,
    `server_name: leaf\nleafnodes { remotes: ${remotes} }`,
  )
  assert.equal(await useAll(server), '')
})

test('health warns of streams with one replica in a cluster', {
  skip,
  tags: ['slow'],
}, async () => {
  await using stack = new AsyncDisposableStack()
  const [server] = await natsCluster(stack, 3)
  await natsApi(server.url, 'STREAM.CREATE.MYELIN_MAIL', {
    name: 'MYELIN_MAIL',
    subjects: ['myelin.mail.*'],
  })
  await natsApi(server.url, 'STREAM.CREATE.KV_myelin', {
    name: 'KV_myelin',
    subjects: ['$KV.myelin.>'],
    max_msgs_per_subject: 64,
  })
  await natsApi(server.url, 'STREAM.CREATE.JOBS_myelin_VALUES', {
    name: 'JOBS_myelin_VALUES',
    subjects: ['myelin.jobs.myelin.value.>'],
  })
  const said = await useAll(server)
  for (const name of ['MYELIN_MAIL', 'KV_myelin', 'JOBS_myelin_VALUES'])
    assert.match(
      said,
      new RegExp(`one replica of .*${name}.*nats stream edit ${name} --replicas 3`),
    )
})
