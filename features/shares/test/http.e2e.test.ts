// A tool server behind --url. lab/test/tool-servers.e2e.test.ts has those of the SDK.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import { eventually } from '@myelin/testkit'
import { type Scene, shareScene } from './scene.ts'

const events = { 'content-type': 'text/event-stream' }
const _meta = { 'io.modelcontextprotocol/protocolVersion': '2026-07-28' }
const json = (message: object) => JSON.stringify({ jsonrpc: '2.0', ...message })

/** `answer` returns something if it has taken the request. */
async function shareUrl(scene: Scene, answer: (got: Loose, response: ServerResponse) => unknown) {
  const requests: Loose[] = []
  let sessions = 0
  const server = createServer(async (request, response) => {
    const { method: verb, headers } = request
    const got = { verb, headers, response, ...JSON.parse((await text(request)) || '{}') }
    requests.push(got)
    if (answer(got, response)) return
    if (got.method === 'initialize') response.setHeader('mcp-session-id', `s${++sessions}`)
    if (got.id === undefined) response.writeHead(verb === 'GET' ? 405 : 202).end()
    else response.end(json({ id: got.id, result: got.params }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  scene.opened.defer(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/mcp`
  await scene.share('share-url', {
    url,
    headers: { authorization: 'Bearer key' },
    peers: ['bob', 'eva'],
  })
  return requests
}

test('each caller has its own session, which is renewed after 404 and deleted at the end', async () => {
  await using scene = await shareScene()
  let expired = ''
  const requests = await shareUrl(
    scene,
    ({ headers }, response) =>
      headers['mcp-session-id'] === expired && response.writeHead(404).end(),
  )
  const [bob, eva] = [scene.use(), scene.use(scene.eva)]
  for (const client of [bob, eva]) await client.initialize()
  for (const client of [bob, eva]) await client.tool('a')
  expired = 's1'
  for (const name of 'bc') assert.equal((await bob.tool(name)).name, name)
  const calls = requests.filter(({ method }) => method === 'tools/call')
  assert.deepEqual(
    calls.map(({ params, headers }) => `${params.name} ${headers['mcp-session-id']}`),
    ['a s1', 'a s2', 'b s1', 'b s3', 'c s3'],
  )
  for (const { headers } of calls)
    assert.deepEqual(
      [headers.authorization, headers['mcp-protocol-version']],
      ['Bearer key', '2025-06-18'],
    )
  eva.output.end()
  await eventually(() =>
    requests.some(({ verb, headers }) => verb === 'DELETE' && headers['mcp-session-id'] === 's2'),
  )
})

test('changes arrive on the GET stream, and an answer on a stream that is resumed', async () => {
  await using scene = await shareScene()
  await shareUrl(scene, ({ verb, method, headers }, response) => {
    if (method === 'tools/call') return response.writeHead(200, events).end('id: e1\ndata:\n\n')
    if (verb !== 'GET') return false
    const message =
      headers['last-event-id'] === 'e1'
        ? { id: 1, result: { late: 1 } }
        : { method: 'notifications/tools/list_changed' }
    response
      .writeHead(200, events)
      .write(`: hello\r\n\r\ndata: {\r\ndata: ${json(message).slice(1)}\r\n\r\n`)
    return true
  })
  const client = scene.use()
  await client.initialize()
  await client.take(({ method }) => method === 'notifications/tools/list_changed')
  assert.deepEqual(await client.tool('slow'), { late: 1 })
})

test('a cancellation is posted in a session, and closes the response without one', async () => {
  for (const hasSession of [true, false]) {
    await using scene = await shareScene()
    const requests = await shareUrl(scene, ({ id }) => id === 'long')
    const client = scene.use()
    if (hasSession) await client.initialize()
    client.send({ id: 'long', method: 'prompts/get', params: hasSession ? {} : { _meta } })
    const { response } = await eventually(() => requests.find(({ id }) => id === 'long'))
    client.send({ method: 'notifications/cancelled', params: { requestId: 'long' } })
    await once(response, 'close')
    await client.request('ping', {})
    assert.equal(
      requests.some(({ method }) => method === 'notifications/cancelled'),
      hasSession,
    )
    assert.deepEqual(client.unread, [])
  }
})

test('headers follow from the message and the schema, so a caller chooses none', async () => {
  await using scene = await shareScene()
  const marked = (name: string) => ({ 'x-mcp-header': name })
  const properties = { a: marked('A'), deep: { properties: { b: marked('B') } }, c: marked('C') }
  const requests = await shareUrl(scene, ({ id, method, params }, response) => {
    const result = params.cursor
      ? { tools: [{ name: 'é', inputSchema: { properties } }] }
      : { tools: [], nextCursor: '2' }
    return method === 'tools/list' && response.end(json({ id, result }))
  })
  const given = { a: 'x\r\nHost: y', deep: { b: 42 }, authorization: 'mine' }
  await scene.use().request('tools/call', { name: 'é', arguments: given, _meta })
  const sent = Object.entries(requests.at(-1).headers).filter(([name]) => /^mcp|^auth/.test(name))
  assert.deepEqual(Object.fromEntries(sent), {
    'mcp-protocol-version': '2026-07-28',
    'mcp-method': 'tools/call',
    'mcp-name': '=?base64?w6k=?=',
    'mcp-param-a': `=?base64?${btoa(given.a)}?=`,
    'mcp-param-b': '42',
    authorization: 'Bearer key',
  })
})

test('every request gets an answer, which tells nothing of the credential or the address', async () => {
  await using scene = await shareScene()
  const ways: Record<string, [RegExp, (response: ServerResponse) => unknown]> = {
    denied: [
      /status 401$/,
      (to) => to.writeHead(401).end(json({ error: { message: 'Bearer key' } })),
    ],
    moved: [/status 307$/, (to) => to.writeHead(307, { location: '/other' }).end()],
    invalid: [
      /^Error: wrong$/,
      (to) => to.writeHead(400).end(json({ id: null, error: { message: 'wrong' } })),
    ],
    page: [/gave no answer/, (to) => to.end('<html>')],
    cut: [/ECONNRESET.*may have run/, (to) => to.destroy()],
    huge: [/at most 16777216 bytes/, (to) => to.end('x'.repeat(2 ** 24 + 1))],
  }
  const requests = await shareUrl(scene, ({ params }, response) => ways[params.name]?.[1](response))
  const client = scene.use()
  for (const [name, [says]] of Object.entries(ways)) await assert.rejects(client.tool(name), says)
  assert.equal(requests.length, 6)
  assert.doesNotMatch(client.lines.join(), /Bearer|127\.0/)
})

test('a call ends if its answer is malformed, or the answer to its question is refused', async () => {
  await using scene = await shareScene()
  await shareUrl(scene, ({ id, method, params }, response) => {
    if (id === 'q' && method === undefined) return response.writeHead(413).end()
    const message =
      params?.name === 'ask' ? { id: 'q', method: 'ping' } : { id, result: {}, error: {} }
    return (
      method === 'tools/call' &&
      response.writeHead(200, events).write(`id: 1\ndata: ${json(message)}\n\n`)
    )
  })
  const client = scene.use()
  await client.initialize()
  await assert.rejects(client.tool('malformed'), /one of method, result and error/)
  const refused = assert.rejects(client.tool('ask'), /has refused the answer/)
  client.send({ id: (await client.take(({ method }) => method === 'ping')).id, result: {} })
  await refused
})

test('a caller that reads no answers gets no further calls', async () => {
  await using scene = await shareScene()
  const result = { text: 'x'.repeat(4e6) }
  const requests = await shareUrl(scene, ({ id }, response) => response.end(json({ id, result })))
  const { link } = await scene.at(scene.bob).call('share-connect', { peer: 'ann', name: 'it' })
  await link?.write(`${json({ id: 'first', method: 'ping' })}\n`)
  await link?.reader.read()
  await link?.write(`${json({ id: 'second', method: 'ping' })}\n`)
  await scene.use().request('ping')
  assert.deepEqual(
    requests.map(({ id }) => id),
    ['first', 0],
  )
  await link?.reader.line(5e6)
  await eventually(() => requests.at(-1).id === 'second')
})
