import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testBadServers } from '@myelin/fixtures/http/bad-server-suite'
import { badAnswers, badServer } from '@myelin/fixtures/http/bad-servers'
import { companyProxy } from '@myelin/fixtures/http/company-proxy'
import type { HttpRules } from '@myelin/transport/http'
import { type HookRules, hookTarget } from '../src/webhooks/webhook-address.ts'
import { hookPoster } from '../src/webhooks/webhook-post.ts'

async function notify(url: string, rules: HookRules, http: HttpRules): Promise<void> {
  const notification = { headers: {}, body: '{}' }
  await hookPoster(http)(await hookTarget(url, rules), notification, new AbortController().signal)
}

testBadServers({
  name: 'a notification',
  // The body of an answer is never read.
  status: 500,
  failure: (bad) =>
    /body|large|redirect/.test(bad)
      ? /status (500|307)|ECONNRESET|no answer within/
      : { fault: /broken|timeout|handshake/ },
  ask: ({ url, http }) =>
    notify(url, { resolve: async () => [], allowed: ['127.0.0.1', 'server.test'] }, http),
})

test('a proxy is asked for the address that was checked, and never for the name', async (t) => {
  const { port } = await badServer(t, {
    bad: badAnswers['an endless body'],
    status: 200,
    tls: undefined,
  })
  const proxy = await companyProxy(t)
  const http = { proxy: { url: proxy.url, useEnvironment: false } }
  const url = `http://hook.test:${port}/`
  const leadingTo = (...addresses: string[]) => ({ resolve: async () => addresses, allowed: [] })
  await notify(url, leadingTo('2001:db8::1', '192.0.2.1'), http)
  await assert.rejects(notify(url, leadingTo(), http), /has no address/)
  await assert.rejects(notify(url, leadingTo('127.0.0.1'), http), /private network/)
  // The proxy would take the loopback for its own.
  await notify(url, { ...leadingTo('127.0.0.1'), allowed: ['hook.test'] }, http)
  assert.deepEqual(proxy.asked, [`CONNECT 192.0.2.1:${port}`])
})
