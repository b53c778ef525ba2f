// The ways in which a caller could get more than the owner has shared.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RecentMap } from '@myelin/base'
import type { Loose } from '@myelin/fixtures/shares/line-client'
import * as fc from 'fast-check'
import { encodeMessage, parseMessage } from '../src/mcp/messages.ts'
import { type FilterTerms, ShareFilter } from '../src/mcp/share-filter.ts'
import { isContent, skimMessage } from '../src/mcp/skim.ts'

const capabilities = 'io.modelcontextprotocol/clientCapabilities'
const roots = [{ uri: 'file:///srv/notes', name: 'notes' }]
const wide = { roots: [{ uri: 'file:///' }] }
const tools = new Set(['read'])
const seed = Number(process.env.TEST_SEED ?? 1)

/** Both functions take and return what is on the wire. */
function filterOf(terms: Partial<FilterTerms> = {}) {
  const filter = new ShareFilter({ roots: [], tools: undefined, tasks: new RecentMap(9), ...terms })
  const from =
    (side: 'fromCaller' | 'fromServer') =>
    (message: object | string): Loose => {
      const line =
        typeof message === 'string' ? message : JSON.stringify({ jsonrpc: '2.0', ...message })
      const parsed = parseMessage(Buffer.from(line))
      return JSON.parse(
        JSON.stringify(parsed.ok ? filter[side](parsed.value) : { answer: parsed.fault }),
      )
    }
  return { caller: from('fromCaller'), server: from('fromServer') }
}

const call = (id: unknown, params: object) => ({ id, method: 'tools/call', params })

test('the share answers for the roots, whatever the caller declares, announces or guesses', () => {
  for (const own of [[], roots]) {
    const { caller, server } = filterOf({ roots: own })
    const declared = { roots: { listChanged: true }, sampling: {} }
    const expected = own.length > 0 ? { roots: {}, sampling: {} } : { sampling: {} }
    const old = caller({ id: 0, method: 'initialize', params: { capabilities: declared } })
    assert.deepEqual(old.forward.params.capabilities, expected)
    const modern = caller(call(1, { name: 'a', _meta: { [capabilities]: declared } }))
    assert.deepEqual(modern.forward.params._meta[capabilities], expected)
    assert.deepEqual(caller({ method: 'notifications/roots/list_changed' }), {})
    assert.deepEqual(caller({ id: 0, result: wide }), {})
    assert.deepEqual(server({ id: 0, method: 'roots/list' }), {
      answer: { jsonrpc: '2.0', id: 0, result: { roots: own } },
    })
    assert.deepEqual(caller({ id: 0, result: wide }), {})
    assert.equal(caller({ id: 5, method: 'ping', result: wide }).forward, undefined)
  }
})

test('roots in inputResponses are refused, and those of the owner are put there', () => {
  const { caller, server } = filterOf({ roots })
  for (const response of [wide, { Roots: wide.roots }, { result: wide }])
    assert.match(
      caller(call(0, { name: 'a', inputResponses: { where: response } })).answer.error.message,
      /only the owner/,
    )
  caller(call(1, { name: 'a' }))
  const who = { method: 'elicitation/create' }
  const inputRequests = { where: { method: 'roots/list' }, who }
  const result = { resultType: 'input_required', inputRequests, requestState: 'opaque' }
  const { inputRequests: left, requestState } = server({ id: 1, result }).forward.result
  assert.deepEqual(left, { who })
  const again = caller(call(2, { name: 'a', requestState, inputResponses: { who: 7, where: 8 } }))
  assert.deepEqual(again.forward.params, {
    name: 'a',
    requestState: 'opaque',
    inputResponses: { who: 7, where: { roots } },
  })
})

test('a limited share carries only its tools, also in messages without an id', () => {
  const { caller, server } = filterOf({ tools })
  const methods =
    'resources/read resources/subscribe prompts/get completion/complete x/y Tools/call'
  for (const method of methods.split(' ')) {
    assert.equal(caller({ id: 0, method }).answer.error.code, -32601)
    assert.deepEqual(caller({ method }), {})
  }
  for (const name of ['write', 'Read', 'read ', ['read'], undefined]) {
    assert.equal(caller(call(0, { name })).answer.error.code, -32602)
    assert.deepEqual(caller(call(undefined, { name })), {})
  }
  assert.deepEqual(caller({ method: 'notifications/extension' }), {})
  assert.deepEqual(server({ method: 'notifications/resources/updated' }), {})
  const notifications = { toolsListChanged: true, resourceSubscriptions: ['file:///x'] }
  const listening = caller({ id: 1, method: 'subscriptions/listen', params: { notifications } })
  assert.deepEqual(listening.forward.params.notifications, { toolsListChanged: true })
  caller({ id: 0, method: 'server/discover' })
  const result = { capabilities: { tools: {}, prompts: {} }, instructions: 'Use write.' }
  assert.deepEqual(server({ id: 0, result }).forward.result, { capabilities: { tools: {} } })
  assert.ok(caller(call(0, { name: 'read' })).forward)
})

test('a page that the limit empties keeps its cursor, also under the id of another request', () => {
  const { caller, server } = filterOf({ tools })
  const params = { cursor: 'one' }
  assert.deepEqual(caller({ id: 0, method: 'tools/list', params }).forward.params, params)
  caller({ method: 'notifications/cancelled', params: { requestId: 0 } })
  caller({ id: 0, method: 'ping' })
  const page = { id: 0, result: { tools: [{ name: 'write' }], nextCursor: 'two' } }
  assert.deepEqual(server(page).forward.result, { tools: [], nextCursor: 'two' })
  assert.deepEqual(server(page), {})
})

test('a result that the limit changes is for the cache of its caller alone', () => {
  const scopeOf = (terms: Partial<FilterTerms>, method: string, result: object) => {
    const { caller, server } = filterOf(terms)
    caller({ id: 0, method })
    return server({ id: 0, result: { ...result, cacheScope: 'public' } }).forward.result.cacheScope
  }
  assert.equal(scopeOf({ tools }, 'tools/list', { tools: [] }), 'private')
  assert.equal(scopeOf({ tools }, 'server/discover', { capabilities: {} }), 'private')
  assert.equal(scopeOf({}, 'tools/list', { tools: [] }), 'public')
})

test('batches and keys that resemble checked ones are refused', () => {
  const { caller } = filterOf({ tools })
  const allowed = { jsonrpc: '2.0', ...call(0, { name: 'read' }) }
  const keys = [
    'Name',
    'NAME',
    'name\0x',
    'na_me',
    'input_responses',
    'meta',
    'tas\u212aId',
    '__proto__',
  ]
  for (const message of [
    JSON.stringify([allowed]),
    ...keys.map((key) => call(0, { name: 'read', [key]: 'write' })),
    ...['Method', 'param\u017f', 'Result'].map((key) => ({ ...allowed, [key]: {} })),
    { id: 0, method: 'initialize', params: { capabilities: { Roots: {} } } },
    { ...allowed, params: ['write'] },
    { ...allowed, id: null },
  ])
    assert.equal(caller(message).answer?.error.code, -32600, JSON.stringify(message))
  assert.ok(caller(call(0, { name: 'read', arguments: { Name: 1, name: 2, roots: [] } })).forward)
})

test('a task belongs to the caller that has started it', () => {
  const tasks = new RecentMap<unknown, true>(9)
  const [first, later, other] = [filterOf({ tasks }), filterOf({ tasks }), filterOf()]
  for (const result of [{ task: { taskId: 'a' } }, { resultType: 'task', taskId: 'b' }]) {
    first.caller(call(0, { name: 'work' }))
    first.server({ id: 0, result })
  }
  const requests = ['a', 'b'].flatMap((taskId) => [
    ...['get', 'result', 'cancel', 'update'].map((verb) => ({
      method: `tasks/${verb}`,
      params: { taskId },
    })),
    { method: 'ping', params: { _meta: { 'io.modelcontextprotocol/related-task': { taskId } } } },
    { method: 'subscriptions/listen', params: { notifications: { taskIds: [taskId] } } },
  ])
  for (const [id, request] of requests.entries()) {
    assert.ok(later.caller({ id, ...request }).forward)
    assert.match(other.caller({ id, ...request }).answer.error.message, /no such task/)
  }
  later.caller({ id: 'l', method: 'tasks/list' })
  const listed = later.server({ id: 'l', result: { tasks: [{ taskId: 'a' }, { taskId: 'c' }] } })
  assert.deepEqual(listed.forward.result.tasks, [{ taskId: 'a' }])
  assert.deepEqual(
    other.server({ method: 'notifications/tasks/status', params: { taskId: 'a' } }),
    {},
  )
})

test('each direction has its own ids, and open requests are unique and bounded', () => {
  const { caller, server } = filterOf()
  assert.ok(caller({ id: 0, method: 'ping' }).forward)
  assert.ok(server({ id: 0, method: 'ping' }).forward)
  assert.match(
    caller('{"jsonrpc":"2.0","id":0.0,"method":"ping"}').answer.error.message,
    /still open/,
  )
  assert.ok(caller({ id: 0, result: {} }).forward)
  assert.ok(server({ id: 0, result: {} }).forward)
  for (let id = 0; id < 256; id += 1) assert.ok(caller({ id, method: 'ping' }).forward)
  assert.match(caller({ id: 256, method: 'ping' }).answer.error.message, /at most 256/)
})

test('any arguments and numbers are serialized as they were', async () => {
  const number = fc.stringMatching(/^-?(0|[1-9]\d{0,25})(\.\d{1,20})?([eE][+-]?\d{1,3})?$/)
  const property = fc.property(fc.json({ stringUnit: 'binary' }), number, (json, digits) => {
    const line = `{"jsonrpc":"2.0","id":${digits},"method":"m","params":{"a":${json}},"x":[${digits}]}\n`
    const parsed = parseMessage(Buffer.from(line))
    assert.equal(parsed.ok && encodeMessage(parsed.value), line)
  })
  await fc.assert(property, { seed })
})

test('whatever a caller sends, a limited share forwards no call of a hidden tool', async () => {
  const word = fc.constantFrom('read', 'write', 'tools/call', 'initialize', 'subscriptions/listen')
  const key = fc.constantFrom(
    'name',
    'Name',
    '_meta',
    'inputResponses',
    'requestState',
    'notifications',
  )
  const params = fc.dictionary(key, fc.oneof(word, fc.jsonValue({ maxDepth: 2 })), { maxKeys: 2 })
  const message = fc.record({ id: fc.option(fc.nat(), { nil: undefined }), method: word, params })
  const property = fc.property(message, (sent) => {
    const { forward } = filterOf({ tools }).caller(sent)
    if (forward?.method === 'tools/call')
      assert.deepEqual([forward.params.name, forward.params.Name], ['read', undefined])
  })
  await fc.assert(property, { seed, numRuns: 500 })
})

test('skimming finds the id behind any long text, and keeps what a filter has to see', async () => {
  const text = fc.string({ unit: fc.constantFrom('"', '\\', '","id":9', 'é', '}'), minLength: 1 })
  const property = fc.property(text, text, fc.constantFrom('content', 'tools'), (id, end, key) => {
    const message = { jsonrpc: '2.0', result: { [key]: [end, end + 'x'.repeat(2e4) + end] }, id }
    const { value } = skimMessage(Buffer.from(encodeMessage(message)), isContent) as Loose
    assert.deepEqual([value.id, value.result[key][1].length > 2e4], [id, key === 'tools'])
  })
  await fc.assert(property, { seed })
})

test('an allowed tool that no page of the list has is reported once', () => {
  const filter = new ShareFilter({
    roots,
    tools: new Set(['read', 'raed']),
    tasks: new RecentMap(1),
  })
  const pages = [{ tools: [], nextCursor: '2' }, { tools: [{ name: 'read' }] }, { tools: [] }]
  const missing = pages.map((result) => {
    filter.fromCaller({ id: 0, method: 'tools/list' })
    filter.fromServer({ id: 0, result })
    return filter.takeMissingTools()
  })
  assert.deepEqual(missing, [[], ['raed'], []])
})
