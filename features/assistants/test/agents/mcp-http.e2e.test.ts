import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openMachine } from '@myelin/fixtures/assistants/served-machine'
import { eventually } from '@myelin/testkit'

interface Answer {
  readonly status: number
  readonly text: string
}

const modern = '2026-07-28'

/** Calls a tool as a client of the revision 2026-07-28 does, which has no sessions. */
async function callModern(url: string, token: string, name: string, given = {}): Promise<Answer> {
  const meta = {
    'io.modelcontextprotocol/protocolVersion': modern,
    'io.modelcontextprotocol/clientCapabilities': {},
    'io.modelcontextprotocol/clientInfo': { name: 'test', version: '1' },
  }
  const params = { name, arguments: given, _meta: meta }
  const fields = { 'mcp-protocol-version': modern, 'mcp-method': 'tools/call', 'mcp-name': name }
  return await post(url, token, 'tools/call', params, fields)
}

async function callLegacy(url: string, token: string, name: string, given = {}): Promise<Answer> {
  const fields = { 'mcp-protocol-version': '2025-11-25' }
  return await post(url, token, 'tools/call', { name, arguments: given }, fields)
}

async function post(
  url: string,
  token: string,
  method: string,
  params: object,
  fields: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const response = await fetch(url, {
    method: 'POST',
    headers: {
      ...(token === '' ? {} : { authorization: `Bearer ${token}` }),
      accept: 'application/json, text/event-stream',
      'content-type': 'application/json',
      ...fields,
    },
    body: JSON.stringify({
      jsonrpc: '2.0',
      id: method.startsWith('notifications/') ? undefined : 1,
      method,
      params,
    }),
  })
  return { status: response.status, text: await response.text() }
}

test('assistants of both revisions of MCP write to each other over HTTP', {
  tags: ['slow'],
}, async (t) => {
  const { agent, local } = await openMachine(t)
  const one = await local.createToken({ name: 'author', client: 'old', project: 'shop' })
  const two = await local.createToken({ name: 'reviewer', client: 'new', project: 'shop' })
  assert.match(one.url, /^http:\/\/127\.0\.0\.1:\d+\/mcp$/)
  const begun = await post(one.url, one.token, 'initialize', {
    protocolVersion: '2025-11-25',
    capabilities: {},
    clientInfo: { name: 'test', version: '1' },
  })
  assert.match(begun.text, /"protocolVersion":"2025-11-25"/)
  assert.match((await callModern(two.url, two.token, 'status')).text, /You are reviewer@laptop/)
  const sent = await callLegacy(one.url, one.token, 'send', { to: 'reviewer', text: 'Look here.' })
  assert.match(sent.text, /to reviewer@laptop: stored/)
  const inbox = await callModern(two.url, two.token, 'inbox')
  assert.match(inbox.text, /author@laptop .*Look here\./)
  const [colleague] = (await (await agent.assistants.human()).overview()).assistants
  assert.deepEqual([colleague?.client, colleague?.project], ['old', 'shop'])
})

test('a call that is cancelled over HTTP ends, and takes no letter', async (t) => {
  const { agent, local } = await openMachine(t)
  const { url, token } = await local.createToken({ name: 'reader' })
  await using author = await agent.assistants.join({ name: 'author', client: 'test' })
  const waiting = callLegacy(url, token, 'wait')
  await eventually(async () => (await author.who()).some(({ isHuman }) => !isHuman))
  await post(url, token, 'notifications/cancelled', { requestId: 1 })
  assert.match((await waiting).text, /the call was cancelled/)
  await author.send({ to: 'reader', text: 'Look here.' })
  assert.match((await callLegacy(url, token, 'wait')).text, /Look here/)
})

test('a client without a valid token is told how to get one', async (t) => {
  const { local } = await openMachine(t)
  const { url, token } = await local.createToken({ name: 'author' })
  const without = await callLegacy(url, '', 'status')
  assert.equal(without.status, 401)
  assert.match(without.text, /a token is missing; .* myelin mcp token --name NAME/)
  assert.equal((await callLegacy(url, token, 'status')).status, 200)
  const next = await local.createToken({ name: 'author' })
  assert.equal((await callLegacy(url, token, 'status')).status, 401, 'a new token ends the old one')
  assert.equal((await callLegacy(url, next.token, 'status')).status, 200)
  assert.equal(await local.removeToken('author'), true)
  assert.equal((await callLegacy(url, next.token, 'status')).status, 401)
})

test('a page of another origin gets no answer from the MCP server', async (t) => {
  const { local } = await openMachine(t)
  const { url, token } = await local.createToken({ name: 'author' })
  const origin = { origin: 'https://evil.example' }
  assert.equal((await post(url, token, 'ping', {}, origin)).status, 403)
})
