import assert from 'node:assert/strict'
import { test } from 'node:test'
import { redactUrls, redactValue } from '@myelin/base'

const secret = 'hunter2'

test('a URL is shown without its user, password and query', () => {
  const cases = {
    [`redis://:${secret}@127.0.0.1:6379`]: 'redis://***@127.0.0.1:6379',
    [`nats://me:${secret}@a.example:4222/x`]: 'nats://***@a.example:4222/x',
    [`https://vault.example/v1?token=${secret}&x=1#top`]: 'https://vault.example/v1?***#top',
    [`redis://:${secret}`]: 'redis://***',
    [`redis://:1234${secret}`]: 'redis://***',
    [`nats://me:${secret}`]: 'nats://***',
  }
  for (const [url, shown] of Object.entries(cases)) {
    assert.equal(redactUrls(url), shown)
    assert.equal(
      redactUrls(`it said "${url}", twice: ${url}`),
      `it said "${shown}", twice: ${shown}`,
    )
    assert.equal(redactValue(url), shown)
  }
})

test('passwords that no URL should hold are hidden too', () => {
  for (const password of [
    `a/${secret}`,
    `a@${secret}`,
    `a#${secret}`,
    `a?${secret}`,
    `1/${secret}`,
  ])
    assert.doesNotMatch(redactUrls(`cannot use redis://:${password}@host:1`), /hunter2/)
  for (const value of [`redis://:a ${secret}@host`, `me:a ${secret}@host:4222`, `:${secret}@host`])
    assert.doesNotMatch(redactValue(value), /hunter2/)
})

test('what holds no secret stays as it is', () => {
  for (const text of [
    'nats://a.example:4222,nats://b.example:4222',
    'see http://127.0.0.1:9464/metrics: it answers',
    'listening on http://[::1]:80',
    'https://witness.example#witness.example+1a2b3c4d+BA==',
    '/ip4/192.0.2.1/tcp/4001',
    'agent@example.org',
  ]) {
    assert.equal(redactUrls(text), text)
    assert.equal(redactValue(text), text)
  }
  const frame = 'at file:///opt/node_modules/@myelin/base/dist/redact.js:1:2'
  assert.equal(redactUrls(frame), frame)
})

test('an address is shown without its ticket key or caller key', () => {
  const [code, caller, domain] = [
    'aB3_-'.repeat(11),
    'k7wd'.repeat(12),
    `${'4q3f'.repeat(14)}.dark`,
  ]
  for (const site of ['tcp/443', 'tcp/443/tls', 'tcp/443/tls/ws', 'tcp/443/wss', 'udp/443/quic-v1'])
    assert.equal(
      redactUrls(`at /dns/a.example/${site}/htx/${code}/p2p/12D3`),
      `at /dns/a.example/${site}/htx/***/p2p/12D3`,
    )
  assert.equal(redactUrls(`"${caller}.${domain}"`), `"***.${domain}"`)
  for (const text of [domain, '/ip4/192.0.2.1/tcp/443/htx/p2p/12D3', 'features/htx/package-lock'])
    assert.equal(redactUrls(text), text)
})
