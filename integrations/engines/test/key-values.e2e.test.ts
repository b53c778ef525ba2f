// Stores for keys and values that others run: their passwords, certificates and restarts, and what
// other clients see.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { openKeyValues } from '@myelin/engines'
import { etcdctl, etcdServer, natsServer } from '@myelin/fixtures/servers/servers'
import { eventually, freePort, skipWithoutTool, VirtualClock } from '@myelin/testkit'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'

const clock = systemClock
const secret = 'p@ss:w/rd%'
const etcd = { skip: skipWithoutTool('etcd') || skipWithoutTool('etcdctl') }
const nats = { skip: skipWithoutTool('nats-server') }

/** Asserts that neither the message nor anything else in an error shows the secret. */
async function refusal(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => assert.fail('it was accepted'),
    (reason: unknown) => reason,
  )
  for (const shown of [secret, encodeURIComponent(secret)])
    assert.ok(!inspect(error, { depth: 20, showHidden: true }).includes(shown), inspect(error))
  return String(error)
}

test('etcdctl reads what an agent stores in etcd, and the other way round', etcd, async () => {
  await using server = await etcdServer()
  await using values = await openKeyValues({ url: `${server.url}/acme`, clock })
  await values.put('values/rate', utf8Encode('0.1'))
  assert.equal(await etcdctl(server, 'get', 'acme/values/rate'), 'acme/values/rate\n0.1\n')
  await etcdctl(server, 'put', 'acme/values/rate', '0.2')
  const found = await values.get('values/rate')
  assert.equal(found && utf8Decode(found.value), '0.2')
})

test('etcd asks for a password, which no error shows', etcd, async () => {
  await using server = await etcdServer('IP:127.0.0.1')
  await etcdctl(server, 'user', 'add', `root:${secret}`)
  await etcdctl(server, 'auth', 'enable')
  const host = new URL(server.url).host
  const ca = `ca=${encodeURIComponent(server.authority)}`
  const put = async (url: string) => {
    await using values = await openKeyValues({ url, clock })
    return await values.put('values/a', utf8Encode('a'))
  }
  const file = join(server.folder, 'password')
  writeFileSync(file, `${secret}\n`)
  assert.ok(await put(`etcds://root:${encodeURIComponent(secret)}@${host}?${ca}`))
  assert.ok(await put(`etcds://root@${host}?${ca}&password-file=${encodeURIComponent(file)}`))
  assert.match(await refusal(put(`etcds://${host}?${ca}`)), /check user, password/)
  const wrong = `etcds://root:${encodeURIComponent(`${secret}x`)}@${host}`
  assert.match(await refusal(put(`${wrong}?${ca}`)), /authentication failed/)
  // Without the authority, its certificate proves nothing.
  assert.match(await refusal(put(wrong)), /self-signed certificate/)
  const odd = { code: 'ENGINE_OPTION' }
  await assert.rejects(put(`etcds://root@${host}?password-file=${secret.replace('%', '')}`), odd)
  await refusal(put(`https://root:${encodeURIComponent(secret)}@${host}`))
})

test('the next server of etcd is asked if one is gone', etcd, async () => {
  await using server = await etcdServer()
  const [dead, alive] = [`127.0.0.1:${await freePort()}`, new URL(server.url).host]
  await using values = await openKeyValues({ url: `etcd://${dead},${alive}`, clock })
  assert.ok(await values.put('values/a', utf8Encode('a')))
})

test('an etcd that stays silent is reported like one that is gone', etcd, async () => {
  await using server = await etcdServer()
  const clock = new VirtualClock()
  await using values = await openKeyValues({ url: server.url, clock })
  server.freeze()
  const refused = assert.rejects(values.get('values/a'), {
    code: 'CONSENSUS_NO_QUORUM',
    message: /no answer for 10 s/,
  })
  await clock.advance(10_000)
  await refused
})

test('other clients of NATS find the keys in a bucket', nats, async () => {
  await using server = await natsServer()
  await using values = await openKeyValues({ url: `${server.url}/acme`, clock })
  await values.put('values/rate', utf8Encode('0.1'))
  const connection = await connect({ servers: server.url })
  const manager = await jetstreamManager(connection)
  const question = { last_by_subj: '$KV.acme.values.rate' }
  const found = await manager.streams.getMessage('KV_acme', question)
  assert.equal(found && utf8Decode(found.data), '0.1')
  await connection.close()
})

test('NATS asks for a password, which no error shows', nats, async () => {
  const users = `authorization { user: ann, password: ${JSON.stringify(secret)} }`
  await using server = await natsServer('IP:127.0.0.1', users)
  const host = new URL(server.url).host
  const ca = `ca=${encodeURIComponent(server.authority)}`
  const put = async (url: string) => {
    await using values = await openKeyValues({ url, clock })
    return await values.put('values/a', utf8Encode('a'))
  }
  assert.ok(await put(`tls://ann:${encodeURIComponent(secret)}@${host}?${ca}`))
  const wrong = `tls://ann:${encodeURIComponent(`${secret}x`)}@${host}`
  assert.match(await refusal(put(`${wrong}?${ca}`)), /Authorization/i)
  assert.match(await refusal(put(wrong)), /certificate/)
})

test('etcd and NATS ask for a certificate', {
  tags: ['slow'],
  skip: etcd.skip || nats.skip,
}, async () => {
  await using first = await etcdServer('IP:127.0.0.1')
  const [authority, key] = [first.authority, join(first.folder, 'key.pem')]
  // If etcd is killed before it has stored its own membership, it never elects a leader again.
  await etcdctl(first, '--command-timeout=60s', 'put', 'started', 'yes')
  await first.kill()
  await first.start(['--client-cert-auth', '--trusted-ca-file', authority])
  const files = `cert_file: "${authority}", key_file: "${key}", ca_file: "${authority}"`
  await using second = await natsServer(undefined, `tls { ${files}, verify: true }`)
  for (const url of [first.url, second.url.replace('nats:', 'tls:')]) {
    const put = async (query: string) => {
      await using values = await openKeyValues({ url: `${url}?${query}`, clock })
      return await values.put('values/a', utf8Encode('a'))
    }
    const ca = `ca=${encodeURIComponent(authority)}`
    assert.ok(
      await put(`${ca}&cert=${encodeURIComponent(authority)}&key=${encodeURIComponent(key)}`),
    )
    // The alert of TLS may be overtaken by the end of the connection.
    await assert.rejects(put(ca), { code: /^CONSENSUS_(REFUSED|NO_QUORUM)$/ })
  }
})

test('a value that is too large is refused by name', {
  skip: etcd.skip || nats.skip,
}, async () => {
  await using first = await etcdServer()
  await using second = await natsServer()
  for (const { url } of [first, second]) {
    await using values = await openKeyValues({ url, clock })
    const put = (length: number) => values.put('values/a', new Uint8Array(length))
    for (const length of [2_000_000, 3_000_000])
      await assert.rejects(put(length), { code: 'CONSENSUS_TOO_LARGE', message: /raise its/ })
    assert.ok(await put(1_000_000))
  }
})

const restarts = [
  { name: 'etcd', ...etcd, start: () => etcdServer() },
  { name: 'NATS', ...nats, start: () => natsServer() },
]
for (const { name, skip, start } of restarts)
  test(`keys and changes go on after ${name} was killed`, { skip }, async () => {
    await using server = await start()
    await using values = await openKeyValues({ url: server.url, clock })
    const first = await values.put('values/a', utf8Encode('a'))
    await server.kill()
    const get = () =>
      values.get('values/a').catch((error) => {
        assert.equal(error.code, 'CONSENSUS_NO_QUORUM')
        return undefined
      })
    const asked = get()
    await server.start()
    const found = (await asked) ?? (await eventually(get))
    assert.deepEqual([found.revision, utf8Decode(found.value)], [first, 'a'])
    const second = await values.put('values/b', utf8Encode('b'))
    assert.ok((second ?? 0) > (first ?? 0))
    const stop = new AbortController()
    const seen: string[] = []
    for await (const { key } of values.changes((first ?? 0) - 1, stop.signal)) {
      seen.push(key)
      if (seen.length === 2) stop.abort()
    }
    assert.deepEqual(seen, ['values/a', 'values/b'])
  })

for (const [name, options, start] of [
  ['etcd', etcd, () => etcdServer()],
  ['NATS', nats, () => natsServer()],
] as const)
  test(`${name} makes no guarded write after its guard has changed`, options, async () => {
    await using server = await start()
    await using values = await openKeyValues({ url: server.url, clock })
    await using other = await openKeyValues({ url: server.url, clock })
    const value = utf8Encode('a')
    const write = { key: 'values/a', value, expected: undefined }
    for (let round = 0; round < 50; round += 1) {
      const guard = { key: 'locks/a', revision: (await other.put('locks/a', value)) ?? 0 }
      assert.ok(await values.writeGuarded?.({ ...write, guard }))
      const [written = 0, changed = 0] = await Promise.all([
        values.writeGuarded?.({ ...write, guard }),
        other.get('locks/a').then(() => other.put('locks/a', value)),
      ])
      assert.ok(written < changed)
      assert.equal(await values.writeGuarded?.({ ...write, guard }), undefined)
    }
  })
