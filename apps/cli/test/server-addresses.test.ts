// "myelin ca serve" listens where its certificates point, or refuses to start.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  type Machine,
  ownUrl,
  rememberAddresses,
  type StatedAddresses,
  serverAddresses,
  statedAddresses,
} from '../src/authority/server-addresses.ts'

const none: StatedAddresses = { http: undefined, https: undefined, host: [], 'trusted-proxy': [] }
const names: Record<string, string[]> = {
  'ca.test': ['192.0.2.1'],
  'debian.test': ['127.0.1.1'],
  'six.test': ['2001:db8::1'],
  'other.test': ['192.0.2.9'],
}
const machine: Machine = {
  addresses: () => ['127.0.0.1', '192.0.2.1', '2001:db8::1'],
  resolve: async (host) => names[host] ?? [],
}

async function listeners(url: string, stated: Partial<StatedAddresses> = {}): Promise<string> {
  const { http, https, hosts } = await serverAddresses({ ...none, ...stated }, url, machine)
  return `${http.host} ${http.port}, ${https.host} ${https.port} as ${hosts[0]}`
}

test('without options, the server listens at the address in the certificates', async () => {
  for (const [url, expected] of Object.entries({
    'http://127.0.0.1:9000': '127.0.0.1 9000, 127.0.0.1 8443 as localhost',
    'http://localhost:9000': '127.0.0.1 9000, 127.0.0.1 8443 as localhost',
    'http://192.0.2.1:8080': '192.0.2.1 8080, 0.0.0.0 8443 as 192.0.2.1',
    'http://[2001:db8::1]:8080': '2001:db8::1 8080, :: 8443 as 2001:db8::1',
    'http://ca.test': '0.0.0.0 80, 0.0.0.0 8443 as ca.test',
    'http://debian.test:81': '0.0.0.0 81, 0.0.0.0 8443 as debian.test',
    'http://six.test:81': ':: 81, :: 8443 as six.test',
  }))
    assert.equal(await listeners(url), expected)
})

test('an address of another machine is refused, unless you say where to listen', async () => {
  for (const host of ['other.test', 'unknown.test', '192.0.2.9']) {
    const url = `http://${host}:81`
    await assert.rejects(listeners(url), /pass --http 0\.0\.0\.0:81$/)
    assert.match(await listeners(url, { http: '0.0.0.0:8080' }), /^0\.0\.0\.0 8080/)
  }
})

test('an address at which no agent would ask is refused, unless a web server is in front', async () => {
  for (const [url, http] of [
    ['http://ca.test:8080', '127.0.0.1:8080'],
    ['http://127.0.0.1:8080', '127.0.0.1:9000'],
    ['http://192.0.2.1:8080', '192.0.2.1:9000'],
    ['http://127.0.0.1:8080', '0.0.0.0:9000'],
  ] as const) {
    await assert.rejects(listeners(url, { http }), /no revocation would reach.*--trusted-proxy/)
    await listeners(url, { http, 'trusted-proxy': ['127.0.0.1'] })
  }
})

test('certificates that point to loopback are refused for agents elsewhere', async () => {
  const stated = { http: '0.0.0.0:80', host: ['ca.test'] }
  await assert.rejects(listeners('http://127.0.0.1:80', stated), /pass --url http:\/\/ca\.test:80$/)
  assert.match(await listeners('http://ca.test:80', stated), /^0\.0\.0\.0 80,/)
})

test('a start without addresses takes those of the last one', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-server-addresses-'))
  t.after(() => rmSync(home, { recursive: true }))
  const first = { ...none, https: '0.0.0.0:443', host: ['ca.test'] }
  await rememberAddresses(home, first)
  await rememberAddresses(home, { ...none, http: '127.0.0.1:0' })
  assert.deepEqual(await statedAddresses(home, none), first)
  const other = { ...none, http: '0.0.0.0:80' }
  assert.deepEqual(await statedAddresses(home, other), other)
})

test('an authority without an address names that of its server', () => {
  assert.equal(ownUrl(none), 'http://127.0.0.1:8080')
  assert.equal(ownUrl({ ...none, http: '0.0.0.0:81', host: ['ca.test'] }), 'http://ca.test:81')
  assert.equal(ownUrl({ ...none, host: ['ca.test'] }), undefined)
})
