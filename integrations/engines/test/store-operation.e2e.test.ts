// etcd and NATS as operators run them: with tokens, certificates, compaction, quotas and many keys.

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import type { KeyValues } from '@myelin/consensus'
import { openKeyValues } from '@myelin/engines'
import { etcdctl, etcdServer, natsServer, type Server } from '@myelin/fixtures/servers/servers'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'
import { jetstreamManager, type StreamConfig } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'

const one = utf8Encode('one')
const etcd = { skip: skipWithoutTool('etcd') || skipWithoutTool('etcdctl') }
const nats = { skip: skipWithoutTool('nats-server') }

async function nextChange(values: KeyValues, after: number) {
  for await (const change of values.changes(after, new AbortController().signal)) return change
  return undefined
}

async function makeBucket({ url }: Server, name: string, settings: Partial<StreamConfig>) {
  const connection = await connect({ servers: url })
  const { streams } = await jetstreamManager(connection)
  await streams.add({ name: `KV_${name}`, subjects: [`$KV.${name}.>`], ...settings })
  await connection.close()
}

async function takesKeys(values: KeyValues): Promise<void> {
  const names = ['', '.', '..', ' ', '*', '>', '=', '/', 'a/', 'a.*.>', '\0', '\r\n', '\ufeff', 'ÿ']
  const keys = names.map((name) => `values/${name}`)
  for (const key of keys) assert.ok(await values.put(key, new Uint8Array(), 0), key)
  const { entries } = await values.list('values/')
  assert.deepEqual(entries.map(({ key }) => key).sort(), keys.toSorted())
  for (const key of keys) assert.deepEqual((await values.get(key))?.value, new Uint8Array())
  await assert.rejects(values.put('values/\ud800', one), { code: 'CONSENSUS_REFUSED' })
  const deleted = await values.delete('values/*')
  for (const expected of [deleted, -1, 0.5, Number.NaN])
    assert.equal(await values.put('values/*', one, expected), undefined)
}

/** A writer counts up through the keys, so each state of the store is known from its last write. */
async function listsOneState(values: KeyValues, count: number): Promise<void> {
  const folder = `of${count}/`
  const written = new Map<number | undefined, number>()
  const write = async (i: number) =>
    written.set(await values.put(`${folder}${i % count}`, utf8Encode(String(i))), i)
  await Promise.all(Array.from({ length: count }, (_, i) => write(i)))
  let isOver = false
  const writing = (async () => {
    for (let i = count; !isOver; i += 1) await write(i)
  })()
  const lists = []
  for (let i = 0; i < 5; i += 1) lists.push(await values.list(folder, { withValues: true }))
  isOver = true
  await writing
  for (const { entries, revision } of lists) {
    const last = Math.max(...[...written].map(([at = 0, i]) => (at <= revision ? i : 0)))
    assert.deepEqual(
      entries.map(({ value }) => Number(utf8Decode(value))).sort((a, b) => a - b),
      Array.from({ length: count }, (_, i) => last - count + 1 + i),
    )
  }
}

test('etcd as it is run', etcd, async (t) => {
  await using server = await etcdServer(undefined, ['--quota-backend-bytes', '3000000'])
  await using values = await openKeyValues({ url: server.url, clock })
  await t.test('takes keys of any text', () => takesKeys(values))
  await t.test('lists one state while keys are written', () => listsOneState(values, 300))
  await t.test('tells a watch of a deletion that was compacted', async () => {
    const before = (await values.put('values/a', one)) ?? 0
    await etcdctl(server, 'compact', '--physical', String(await values.delete('values/a')))
    await assert.rejects(nextChange(values, before), /compacted/)
  })
  await t.test('gives a watch all of a transaction, also in fragments', async () => {
    await using large = await etcdServer(undefined, ['--max-request-bytes', '20000'])
    await using store = await openKeyValues({ url: large.url, clock })
    const keys = Array.from({ length: 40 }, (_, i) => `values/${i + 10}`)
    for (const key of keys) await store.put(key, new Uint8Array(15_000))
    await etcdctl(large, 'del', '--prefix', 'myelin/values/')
    const seen: string[] = []
    for await (const { key } of store.changes(0, new AbortController().signal))
      if (seen.push(key) === 2 * keys.length) break
    assert.deepEqual(seen, [...keys, ...keys])
  })
  await t.test('tells a watch that it is ahead of the store', async () => {
    await assert.rejects(nextChange(values, 1e9), /has gone back/)
  })
  await t.test('says what to do when it is full', async () => {
    const fill = async () => {
      for (;;) await values.put('values/a', new Uint8Array(500_000))
    }
    const full = { code: 'CONSENSUS_REFUSED', message: /space exceeded.*auto-compaction/ }
    await assert.rejects(fill(), full)
  })
})

test('an agent logs in to etcd again when its token is stale', etcd, async () => {
  await using server = await etcdServer()
  const key = join(server.folder, 'token.pem')
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(key, privateKey.export({ type: 'sec1', format: 'pem' }))
  await etcdctl(server, 'put', 'started', 'yes')
  await server.kill()
  await server.start(['--bcrypt-cost=4', `--auth-token=jwt,priv-key=${key},sign-method=ES256`])
  await etcdctl(server, 'user', 'add', 'root:r')
  await using values = await openKeyValues({ url: server.url.replace('//', '//root:r@'), clock })
  assert.ok(await values.put('values/a', one), 'before authentication is on')
  await etcdctl(server, 'auth', 'enable')
  const before = (await values.put('values/a', one)) ?? 0
  await etcdctl(server, '--user=root:r', 'user', 'add', 'ben:b')
  assert.ok(await values.put('values/b', one))
  await etcdctl(server, '--user=root:r', 'user', 'add', 'cem:c')
  assert.equal((await nextChange(values, before))?.key, 'values/b')
  await using other = await openKeyValues({ url: server.url.replace('//', '//ben:b@'), clock })
  const denied = { code: 'CONSENSUS_REFUSED', kind: 'usage', message: /permission denied.*role/ }
  await assert.rejects(other.put('values/a', one), denied)
})

test('NATS as it is run', nats, async (t) => {
  await using server = await natsServer()
  const open = (bucket: string) => openKeyValues({ url: `${server.url}/${bucket}`, clock })
  await using values = await open('myelin')
  await makeBucket(server, 'short', { max_msgs_per_subject: 1 })
  await using short = await open('short')
  await t.test('takes keys of any text', () => takesKeys(values))
  await t.test('refuses a key for which the server would hang up', async () => {
    await assert.rejects(values.put(`values/${'ü'.repeat(700)}`, one), {
      message: /key is too long/,
    })
    assert.ok(await values.put(`values/${'a'.repeat(3800)}`, one, 0))
  })
  await t.test('lists one state while keys are written', () => listsOneState(values, 300))
  await t.test('does so for a few keys', () => listsOneState(values, 20))
  await t.test('does so without a history', async () => {
    for (const count of [2, 300]) await listsOneState(short, count)
  })
  await t.test('tells a watch of a value that was overwritten before it was read', async () => {
    const first = (await short.put('values/a', one)) ?? 0
    await short.put('values/a', one)
    await assert.rejects(nextChange(short, first - 1), /has dropped the change.*history/)
  })
  await t.test('says what to do when it is full', async () => {
    await makeBucket(server, 'small', { max_bytes: 1000, discard: 'new' })
    await using small = await open('small')
    const full = { code: 'CONSENSUS_REFUSED', message: /maximum bytes.*raise the limit/ }
    await assert.rejects(small.put('values/a', new Uint8Array(2000)), full)
  })
})

test('NATS names the subject that a user may not write', nats, async () => {
  const user = '{ user: ann, password: a, permissions: { publish: "$JS.API.>" } }'
  await using server = await natsServer(undefined, `authorization { users: [${user}] }`)
  await using values = await openKeyValues({ url: server.url.replace('//', '//ann:a@'), clock })
  const denied = { code: 'CONSENSUS_REFUSED', message: /\$KV\.myelin\.values\.a/ }
  await assert.rejects(values.put('values/a', one), denied)
})

test('each server of NATS has to prove its own IP address', nats, async () => {
  await using right = await natsServer('IP:127.0.0.1')
  await using wrong = await natsServer('IP:127.0.0.2')
  const ca = join(right.folder, 'both.pem')
  writeFileSync(ca, [right, wrong].map(({ authority }) => readFileSync(authority)).join(''))
  const first = `127.0.0.2:${await freePort()}`
  const put = async ({ url }: Server) => {
    const both = `${url.replace('//', `//${first},`)}?ca=${encodeURIComponent(ca)}`
    await using values = await openKeyValues({ url: both, clock })
    return await values.put('values/a', one)
  }
  assert.ok(await eventually(() => put(right)))
  await assert.rejects(put(wrong), { code: 'CONSENSUS_REFUSED', message: /not in the cert's list/ })
})

test('an etcd that comes back empty is not asked with a token of before', etcd, async () => {
  await using server = await etcdServer(undefined, ['--bcrypt-cost', '4'])
  await etcdctl(server, 'user', 'add', 'root:right')
  await etcdctl(server, 'user', 'grant-role', 'root', 'root')
  // The token names a place in the log, which the empty server must not reach by itself.
  for (let i = 0; i < 3; i += 1) await etcdctl(server, 'put', 'other', `${i}`)
  await etcdctl(server, 'auth', 'enable')
  const file = join(server.folder, 'password')
  writeFileSync(file, 'right')
  const url = `${server.url.replace('//', '//root@')}?password-file=${file}`
  await using values = await openKeyValues({ url, clock })
  await eventually(() => values.put('a', one).catch(() => false))
  await server.kill()
  server.wipe()
  await server.start()
  await eventually(() => values.put('b', one).catch(() => false))
})
