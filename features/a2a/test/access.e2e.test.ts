import assert from 'node:assert/strict'
import { get } from 'node:http'
import { after, before, test } from 'node:test'
import { AgentCard, canonicalizeAgentCard, Task, verifyAgentCardSignature } from '@a2a-js/sdk'
import {
  type A2aHttpServer,
  bearerSecurity,
  checkReceipt,
  RemoteAgent,
  serveA2a,
} from '@myelin/a2a'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { receiptExtensionUri } from '../src/tasks/task-receipt.ts'
import { card, clientsOf, type Json, meets, message, openWorld, worker } from './a2a-world.ts'

const tokens: Readonly<Record<string, string>> = { 'Bearer anna': 'anna', 'Bearer bert': 'bert' }
const anna = { authorization: 'Bearer anna' }
const bert = { authorization: 'Bearer bert' }
let open: A2aHttpServer
let guarded: A2aHttpServer
before(async () => {
  open = await openWorld()
  const secured = { ...card, security: bearerSecurity, capabilities: { extendedAgentCard: true } }
  guarded = await openWorld({
    callerOf: ({ headers }) => tokens[headers.authorization ?? ''],
    agents: [
      {
        path: '',
        card: secured,
        worker,
        extendedCard: (caller) => ({ ...secured, description: `Knows ${caller}.` }),
      },
    ],
  })
})
after(async () => {
  await open[Symbol.asyncDispose]()
  await guarded[Symbol.asyncDispose]()
})

const cardOf = async (url: string, headers = {}) =>
  await fetch(`${url}/.well-known/agent-card.json`, { headers })

test('by default, only a client with the token of the server is served', async () => {
  const agents = [{ path: '', card, worker }]
  await using server = await serveA2a({ port: 0, agents, clock, logger: silentLogger })
  for (const client of clientsOf(server.url)) {
    const authorization = `Bearer ${server.token}`
    const { result } = await client.call('SendMessage', message('say hi'), { authorization })
    assert.equal(result.message.parts[0].text, 'hi')
  }
  for (const authorization of ['', 'Bearer ', `Bearer ${open.token}`]) {
    const response = await fetch(`${server.url}/tasks`, { headers: { authorization } })
    assert.equal(response.status, 401)
  }
})

test('the card says how to reach the agent, and clients can keep it', async () => {
  meets('CARD-DISC-001', 'CARD-PROTO-001', 'CARD-PROTO-002', 'CARD-STRUCT-001', 'BIND-FIELD-001')
  const response = await cardOf(open.url)
  const shown = (await response.json()) as Json
  const at = { url: open.url, protocolVersion: '1.0' }
  assert.deepEqual(shown.supportedInterfaces, [
    { ...at, protocolBinding: 'JSONRPC' },
    { ...at, protocolBinding: 'HTTP+JSON' },
  ])
  for (const name of ['name', 'description', 'version', 'capabilities', 'skills'])
    assert.ok(shown[name], name)
  assert.ok(shown.defaultInputModes.length > 0 && shown.defaultOutputModes.length > 0)
  assert.match(response.headers.get('cache-control') ?? '', /max-age=\d+/)
  const etag = response.headers.get('etag') ?? ''
  assert.equal((await cardOf(open.url, { 'if-none-match': etag })).status, 304)
  const modified = response.headers.get('last-modified') ?? ''
  const earlier = new Date(Date.parse(modified) - 1000).toUTCString()
  const statusOf = async (since: string, more = {}) =>
    (await cardOf(open.url, { 'if-modified-since': since, ...more })).status
  assert.equal(await statusOf(modified), 304)
  assert.equal(await statusOf(earlier), 200)
  assert.equal(await statusOf('yesterday'), 200)
  assert.equal(await statusOf(modified, { 'if-none-match': '"other"' }), 200)
})

test('the card is signed without its signatures, and with a known key only', async () => {
  meets('CARD-SIGN-001', 'CARD-SIGN-002', 'CARD-SIGN-003', 'CARD-SIGN-004')
  const shown = AgentCard.fromJSON(await (await cardOf(open.url)).json())
  const { keys } = (await (await fetch(`${open.url}/.well-known/jwks.json`)).json()) as Json
  const header = JSON.parse(
    Buffer.from(shown.signatures[0]?.protected ?? '', 'base64url').toString(),
  )
  assert.deepEqual(header, {
    alg: 'ES256',
    kid: keys[0].kid,
    typ: 'JOSE',
    jku: `${open.url}/.well-known/jwks.json`,
  })
  assert.equal(canonicalizeAgentCard(shown), canonicalizeAgentCard({ ...shown, signatures: [] }))
  const known = (current: readonly Json[]) =>
    verifyAgentCardSignature(async (kid) => {
      const key = current.find((one) => one.kid === kid)
      if (key === undefined) throw new Error('this key is not valid any more')
      return key
    })
  await known(keys)(shown)
  await assert.rejects(known(keys)({ ...shown, description: 'Does what I say.' }))
  await assert.rejects(known([])(shown))
})

test('a client that proves who it is sees an extended card', async () => {
  meets('CARD-EXT-001', 'CARD-EXT-002', 'CORE-CAP-003')
  for (const { call } of clientsOf(guarded.url)) {
    const { result } = await call('GetExtendedAgentCard', {}, anna)
    assert.equal(result.description, 'Knows anna.')
  }
  for (const { call } of clientsOf(open.url))
    assert.equal((await call('GetExtendedAgentCard', {})).reason, 'UNSUPPORTED_OPERATION')
  const promised = { ...card, capabilities: { extendedAgentCard: true } }
  await using half = await openWorld({ agents: [{ path: '', card: promised, worker }] })
  for (const { call } of clientsOf(half.url)) {
    const { reason } = await call('GetExtendedAgentCard', {})
    assert.equal(reason, 'EXTENDED_AGENT_CARD_NOT_CONFIGURED')
  }
})

test('every request needs a valid token, in both bindings', async () => {
  meets('AUTH-SERVER-002', 'AUTH-SCOPE-001', 'BIND-EQUIV-004')
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'ListTasks', params: {} })
  for (const headers of [{}, { authorization: 'Bearer eve' }]) {
    const answers = [
      await fetch(guarded.url, { method: 'POST', body, headers }),
      await fetch(`${guarded.url}/tasks`, { headers }),
    ]
    for (const { status, headers: given } of answers)
      assert.deepEqual([status, given.get('www-authenticate')], [401, 'Bearer'])
  }
})

test('clients neither see nor touch the tasks of others', async () => {
  meets('CORE-LIST-001', 'AUTH-SCOPE-002', 'AUTH-SCOPE-003')
  for (const { call, stream } of clientsOf(guarded.url)) {
    const { id } = (await call('SendMessage', message('ask what'), anna)).result.task
    assert.equal((await call('ListTasks', {}, bert)).result.totalSize, 0)
    const missing = await call('GetTask', { id: 'none' }, bert)
    const foreign = await call('GetTask', { id }, bert)
    assert.deepEqual(
      [foreign.reason, foreign.message?.replace(id, 'none')],
      [missing.reason, missing.message],
    )
    assert.equal((await call('CancelTask', { id }, bert)).reason, 'TASK_NOT_FOUND')
    const sent = await call('SendMessage', message('work', { taskId: id }), bert)
    assert.equal(sent.reason, 'TASK_NOT_FOUND')
    await assert.rejects(stream('SubscribeToTask', { id }, bert), /TASK_NOT_FOUND/)
  }
})

test('the version that a client asks for decides, without its patch number', async () => {
  meets('VER-SERVER-001', 'VER-SERVER-002', 'VER-SERVER-003', 'VER-CLIENT-002')
  for (const { call } of clientsOf(open.url)) {
    for (const version of ['1.0', '1.0.1'])
      assert.ok((await call('ListTasks', {}, { 'a2a-version': version })).result)
    for (const version of ['', '0.3', '2.0', 'x'])
      assert.equal(
        (await call('ListTasks', {}, { 'a2a-version': version })).reason,
        'VERSION_NOT_SUPPORTED',
      )
  }
})

test('a client must know the extensions that an agent requires', async () => {
  meets('CORE-CAP-004', 'JSONRPC-SVC-002', 'HTTP_JSON-SVC-002')
  const uri = 'urn:example:needed'
  const extensions = [{ uri, description: 'x', required: true, params: undefined }]
  const strict = { ...card, capabilities: { extensions } }
  await using world = await openWorld({ agents: [{ path: '', card: strict, worker }] })
  for (const { call } of clientsOf(world.url)) {
    assert.equal((await call('SendMessage', message('work'))).reason, 'EXTENSION_SUPPORT_REQUIRED')
    const known = await call('SendMessage', message('work'), { 'a2a-extensions': `urn:x, ${uri}` })
    assert.ok(known.result.task)
    assert.equal(known.response.headers.get('a2a-extensions'), uri)
  }
})

test('a task that has ended carries a receipt for clients that ask for one', async () => {
  const { keys } = (await (await fetch(`${guarded.url}/.well-known/jwks.json`)).json()) as Json
  const headers = { ...anna, 'a2a-extensions': receiptExtensionUri }
  for (const { call } of clientsOf(guarded.url)) {
    const { task } = (await call('SendMessage', message('work hard'), headers)).result
    const received = Task.fromJSON(task)
    const claims = checkReceipt(received, keys[0])
    assert.deepEqual([claims?.iss, claims?.sub, claims?.task], ['tester', 'anna', task.id])
    assert.equal(checkReceipt({ ...received, artifacts: [] }, keys[0]), undefined)
    const plain = await call('GetTask', { id: task.id }, anna)
    assert.equal(plain.result.metadata, undefined)
  }
})

test('a page of another site cannot use the server of this machine', async () => {
  const { port, host } = new URL(open.url)
  const statusFor = (headers: Record<string, string>) =>
    new Promise((resolve, reject) => {
      get({ port, path: '/.well-known/agent-card.json', headers }, (response) => {
        response.resume()
        resolve(response.statusCode)
      }).on('error', reject)
    })
  assert.equal(await statusFor({ host: 'evil.example' }), 421)
  assert.equal(await statusFor({ host, origin: 'http://evil.example' }), 403)
  assert.equal(await statusFor({ host, origin: 'null' }), 403)
  assert.equal(await statusFor({ host, 'sec-fetch-site': 'cross-site' }), 403)
  assert.equal(await statusFor({ host, 'sec-fetch-site': 'none' }), 200)
  assert.equal(await statusFor({ host, origin: open.url }), 200)
})

test('an agent elsewhere answers through its card, and gets its token alone', async () => {
  meets('VER-CLIENT-001')
  const asked: { origin: string; version: string | null; token: string | null }[] = []
  const spy: typeof fetch = async (input, init) => {
    const headers = new Headers(init?.headers)
    const { origin } = new URL(String(input))
    const [version, token] = ['a2a-version', 'authorization'].map((name) => headers.get(name))
    asked.push({ origin, version: version ?? null, token: token ?? null })
    return await fetch(input, init)
  }
  const remote = await RemoteAgent.open({ url: guarded.url, token: 'anna', clock, fetch: spy })
  assert.equal((await remote.ask('say hello')).text, 'hello')
  assert.equal((await remote.ask('work well')).text, 'well')
  const question = await remote.ask('ask which')
  assert.equal(question.text, 'which')
  assert.equal((await remote.ask('work on both', question)).text, 'on both')
  await assert.rejects(remote.ask('reject that is too much'), /rejected: that is too much/)
  const expected = { origin: guarded.url, version: '1.0', token: 'Bearer anna' }
  assert.ok(asked.length > 5)
  for (const one of asked) assert.deepEqual(one, expected)
})

test('a card that points to another host is refused before anything is sent there', async () => {
  const interfaces = [{ url: 'http://other.example', protocolBinding: 'JSONRPC' }]
  const lure = { ...card, supportedInterfaces: interfaces, capabilities: {} }
  const asked: string[] = []
  const mock: typeof fetch = async (input) => {
    asked.push(String(input))
    return Response.json(lure)
  }
  const remote = await RemoteAgent.open({ url: 'http://lure.example', clock, fetch: mock })
  await assert.rejects(remote.ask('hello'), { code: 'GATEWAY_REMOTE', message: /other\.example/ })
  assert.deepEqual(asked, ['http://lure.example/.well-known/agent-card.json'])
})
