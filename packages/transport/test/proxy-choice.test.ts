import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { isBypassed } from '../src/proxy/bypass-list.ts'
import { chooseProxy } from '../src/proxy/proxy-choice.ts'

function read(url: string): string | undefined {
  const server = chooseProxy({}, { HTTPS_PROXY: url })?.server
  if (!server?.ok) return server?.fault
  const { name, authorization } = server.value
  return authorization ? `${name} ${atob(authorization().slice('Basic '.length))}` : name
}

test('the URL of a proxy is read as curl reads it', () => {
  const urls = {
    '': undefined,
    proxy: 'http://proxy:1080',
    'proxy:3128': 'http://proxy:3128',
    'HTTP://proxy:80/': 'http://proxy:80',
    'https://proxy': 'https://proxy:443',
    'http://[::1]:8080': 'http://[::1]:8080',
    'ann@proxy:1': 'http://proxy:1 ann:',
    'http://corp%5Cann:p%40ss:100%@proxy:1': 'http://proxy:1 corp\\ann:p@ss:100%',
    'http://ann:12/a@b#@proxy:1': 'http://proxy:1 ann:12/a@b#',
  }
  for (const [url, expected] of Object.entries(urls)) assert.equal(read(url), expected)
  assert.match(`${read('socks5h://proxy')}`, /^HTTPS_PROXY names a socks5h:.*not supported/)
  assert.match(`${read('proxy:99999')}`, /is not the URL/)
})

test('the option comes first, then lower case, and ALL_PROXY last', () => {
  const all = {
    https_proxy: 'a',
    HTTPS_PROXY: 'b',
    ALL_PROXY: 'c',
    no_proxy: 'x, y',
    NO_PROXY: 'z',
  }
  assert.equal(chooseProxy({ url: 'd' }, all)?.source, 'proxy.url')
  assert.equal(chooseProxy({}, all)?.source, 'https_proxy')
  assert.equal(chooseProxy({}, { HTTPS_PROXY: '', ALL_PROXY: 'c' })?.source, 'ALL_PROXY')
  assert.deepEqual(chooseProxy({ bypass: ['w'] }, all)?.bypass, ['w', 'x', 'y'])
  assert.equal(chooseProxy({ useEnvironment: false }, all), undefined)
})

test('nothing that can be printed has the password', () => {
  for (const url of ['http://a:sesame@b', 'socks5://a:sesame@b', 'a:sesame@', 'http://a:sesame'])
    assert.doesNotMatch(inspect(chooseProxy({}, { ALL_PROXY: url }), { depth: 9 }), /sesame|Basic/)
})

test('a host is bypassed by its domain or network, and this machine always', () => {
  const list = [
    '.corp.test',
    'Example.test.',
    '10.0.0.0/8',
    '2001:db8::/32',
    '192.0.2.1',
    '1.1.1.1/99',
  ]
  const direct =
    'corp.test a.b.CORP.test. www.example.test 10.2.3.4 2001:db8::1 192.0.2.1 localhost 127.0.0.9 ::1'
  for (const host of direct.split(' ')) assert.ok(isBypassed(host, list), host)
  for (const host of ['notcorp.test', 'test', '11.0.0.1', '192.0.2.11', '2001:db9::1']) {
    assert.ok(!isBypassed(host, list), host)
    assert.ok(isBypassed(host, ['*']))
  }
})
