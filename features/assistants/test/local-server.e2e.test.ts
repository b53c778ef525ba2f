import assert from 'node:assert/strict'
import { request } from 'node:http'
import { test } from 'node:test'
import type { Assistant } from '@myelin/assistants'
import { McpTokens, mcpRoutes, serveLocally } from '@myelin/assistants/http'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'

const none = async () => ({})
const parts = { clock: systemClock, random: systemRandom, logger: silentLogger }

/** `fetch` sets these fields itself, as browsers do. */
function statusFor(url: string, headers: Record<string, string>, method = 'GET'): Promise<number> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { method, headers, agent: false }, (response) => {
      response.resume()
      resolve(response.statusCode ?? 0)
    })
    asked.on('error', reject).end()
  })
}

test('only programs and pages of this machine get answers', async () => {
  const served = {
    answer: async (_request: unknown, response: { end(text: string): unknown }) => {
      response.end('secret')
      return true
    },
  }
  await using server = await serveLocally({ port: 0, routes: [served], logger: silentLogger })
  const host = `localhost:${server.port}`
  const status = (headers: Record<string, string>, method?: string) =>
    statusFor(server.url, { host, ...headers }, method)
  assert.equal(await status({}), 200, 'a program')
  assert.equal(await status({ origin: `http://${host}`, 'sec-fetch-site': 'same-origin' }), 200)
  assert.equal(await status({ 'sec-fetch-site': 'none', 'sec-fetch-dest': 'document' }), 200)
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' }
  assert.equal(await status(link), 200, 'a link on another page')
  assert.equal(await status(link, 'POST'), 403, 'a form on another page')
  assert.equal(await status({ ...link, 'sec-fetch-dest': 'iframe' }), 403)
  assert.equal(await status({ 'sec-fetch-site': 'same-site', 'sec-fetch-dest': 'script' }), 403)
  assert.equal(await status({ origin: 'http://localhost:1' }), 403, 'another server here')
  assert.equal(await status({ origin: 'null' }), 403, 'a page without an origin')
  assert.equal(await status({ host: 'evil.example' }), 421, 'a name that leads here')
})

test('a tool stops when its client has gone', async () => {
  const waits = Promise.withResolvers<void>()
  const stopped = Promise.withResolvers<void>()
  const assistant = {
    begin: () => ({ trace: undefined, end: () => {} }),
    wait: ({ signal }: { readonly signal: AbortSignal }) => {
      signal.addEventListener('abort', () => stopped.resolve())
      waits.resolve()
      return stopped.promise.then(() => ({ letters: [], unread: 0 }))
    },
    [Symbol.asyncDispose]: async () => {},
  } as unknown as Assistant
  const tokens = await McpTokens.open({ ...parts, store: memoryStore(), name: 'tokens.json' })
  const network = { peers: none, topology: none, events: none }
  const join = async () => assistant
  await using served = mcpRoutes({ ...parts, version: '1', tokens, network, join })
  await using server = await serveLocally({ port: 0, routes: [served], logger: silentLogger })
  const token = await tokens.issue({ name: 'one', client: 'test', project: '' }, server.port)
  const client = new AbortController()
  const params = { name: 'wait', arguments: { seconds: 50 } }
  const call = fetch(`${server.url}/mcp`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${token}`,
      accept: 'application/json, text/event-stream',
      'content-type': 'application/json',
      'mcp-protocol-version': '2025-11-25',
    },
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params }),
    signal: client.signal,
  }).then((response) => response.text())
  await waits.promise
  client.abort()
  await assert.rejects(call)
  await stopped.promise
})
