// The HTTP servers beside the agent: A2A, the bridge, the dashboard and MCP. A2A also answers in streams.

import assert from 'node:assert/strict'
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { type A2aWorker, serveA2a, textPart } from '@myelin/a2a'
import { assistantTools } from '@myelin/assistants/mcp'
import { utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { Crossing, httpBridge } from '@myelin/bridges'
import { connectControl } from '@myelin/node'
import { jsonText } from '../extremes.ts'
import { sendStream } from '../messages.ts'
import type { Scene } from '../scene.ts'
import { answerMs, type Generator, type OpenSubject } from '../subject.ts'
import { argumentsOf } from './assistants.ts'

type Server = 'a2a' | 'bridge' | 'page' | 'mcp'
type Call = readonly [server: Server, method: string, path: string, body?: unknown]

const message = {
  messageId: 'm',
  role: 'ROLE_USER',
  contextId: 'c',
  parts: [{ text: 'hi' }, { data: { a: 1 } }],
  metadata: { a: 1 },
}
const sent = {
  message,
  configuration: { returnImmediately: true, historyLength: 1 },
  metadata: { a: 1 },
}
const hook = { id: 'h', url: 'https://hook.invalid/a', token: 't' }

/** The parameters of each operation of A2A, and its route. `TASK` stands for the id of a task. */
const a2aCalls: Readonly<Record<string, readonly [method: string, path: string, params: object]>> =
  {
    SendMessage: ['POST', '/message:send', sent],
    SendStreamingMessage: ['POST', '/message:stream', { message: { ...message, taskId: 'TASK' } }],
    ListTasks: [
      'GET',
      '/tasks',
      { pageSize: 1, pageToken: '', contextId: 'c', statusTimestampAfter: '2020-01-01T00:00:00Z' },
    ],
    GetTask: ['GET', '/tasks/TASK', { id: 'TASK', historyLength: 1 }],
    CancelTask: ['POST', '/tasks/TASK:cancel', { id: 'TASK', metadata: { a: 1 } }],
    SubscribeToTask: ['GET', '/tasks/TASK:subscribe', { id: 'TASK' }],
    CreateTaskPushNotificationConfig: [
      'POST',
      '/tasks/TASK/pushNotificationConfigs',
      { taskId: 'TASK', ...hook },
    ],
    ListTaskPushNotificationConfigs: [
      'GET',
      '/tasks/TASK/pushNotificationConfigs',
      { taskId: 'TASK' },
    ],
    GetTaskPushNotificationConfig: [
      'GET',
      '/tasks/TASK/pushNotificationConfigs/h',
      { taskId: 'TASK', id: 'h' },
    ],
    DeleteTaskPushNotificationConfig: [
      'DELETE',
      '/tasks/TASK/pushNotificationConfigs/h',
      { taskId: 'TASK', id: 'h' },
    ],
    GetExtendedAgentCard: ['GET', '/extendedAgentCard', {}],
  }

export const openHttp: OpenSubject = async (scene) => {
  const { random, twister } = scene
  const client = new Client(scene)
  let task = ''
  const part = () => encodeURIComponent(twister.text().toWellFormed().slice(0, 5000))
  const either = (usual: string) => (random.chance(0.6) ? usual : part())
  const twisted = (params: object) =>
    twister.value(JSON.parse(JSON.stringify(params).replaceAll('TASK', task)))
  const pageCalls = () =>
    [
      ['overview', {}],
      ['thread', { id: 'a' }],
      ['answer', { id: 'a', text: 'a' }],
      ['write', { to: 'coder', text: 'a' }],
      ['endLease', { project: 'a', pattern: 'a', holder: scene.agent.id }],
      ['retryDeadLetter', { number: 1 }],
      ['deleteDeadLetter', { number: 1 }],
      ['retryOutbox', { to: scene.agent.id }],
    ] as const
  const routes: Record<string, () => Call> = {
    'POST to': () => ['bridge', 'POST', `/to/${either('ann')}/${either('json')}`, twisted(sent)],
    'POST ask': () => ['bridge', 'POST', `/ask/${either('ann')}/${either('json')}`, twisted(sent)],
    'POST publish': () => ['bridge', 'POST', `/publish/${part()}`, twisted(sent)],
    'POST answers': () => ['bridge', 'POST', `/answers/${part()}`, twisted(sent)],
    'GET from': () => ['bridge', 'GET', `/from/${part()}`],
    'GET topic': () => ['bridge', 'GET', `/topic/${part()}`],
    'POST /page/enter': () => ['page', 'POST', '/page/enter', twisted({ code: 'a' })],
    'GET /page/news': () => ['page', 'GET', random.chance(0.3) ? '/page/news' : `/${part()}`],
    'GET /page/key': () => ['page', 'GET', '/page/key'],
    'POST /page/call': () => {
      const [call, given] = random.pick(pageCalls())
      return ['page', 'POST', '/page/call', twisted({ call, given })]
    },
    'POST /mcp': () => {
      const { name, properties } = random.pick(assistantTools.filter((one) => one.name !== 'wait'))
      const call = {
        jsonrpc: '2.0',
        id: 1,
        method: 'tools/call',
        params: { name, arguments: argumentsOf(scene, properties) },
      }
      return ['mcp', 'POST', '/mcp', random.chance(0.3) ? twisted(call) : call]
    },
  }
  const rpc = (method: string) => ({
    jsonrpc: '2.0',
    id: 1,
    method,
    params: twisted(a2aCalls[method]?.[2] ?? {}),
  })
  for (const [name, [method, path, params]] of Object.entries(a2aCalls))
    routes[name] = () => {
      if (random.chance(0.5)) return ['a2a', 'POST', '/', rpc(name)]
      const query =
        method === 'GET' ? `?${random.pick(Object.keys({ ...params, a: 1 }))}=${part()}` : ''
      return [
        'a2a',
        method,
        path.replace('TASK', either(task)) + query,
        method === 'POST' ? twisted(params) : undefined,
      ]
    }
  const generators: Generator[] = Object.entries(routes).map(([name, make]) => ({
    target: `route ${name}`,
    weight: name.endsWith('Message') || name === 'POST /mcp' ? 5 : 0.7,
    send: () => client.call(make()),
  }))
  const inStream: Generator['send'] = (liar) => {
    const call = {
      ...rpc(random.pick(Object.keys(a2aCalls))),
      a2a: { version: '1.0', lastEvent: 0 },
    }
    const bytes = utf8Encode(`${jsonText(random.chance(0.2) ? twister.value(call) : call)}\n`)
    return sendStream(scene, liar, { type: 'a2a', bytes })
  }
  const begin = async () => {
    const answer = await client.call(['a2a', 'POST', '/message:send', sent], 20 * answerMs)
    assert.equal(answer.status, 200, `the A2A server does not work: ${answer.text}`)
    task = JSON.parse(answer.text).task.id
  }
  return {
    generators: [...generators, { target: 'stream a2a', weight: 4, send: inStream }],
    start: async () => {
      await client.serve()
      await begin()
    },
    check: async () => {
      await begin()
      assert.equal((await client.call(['a2a', 'GET', '/tasks'], 20 * answerMs)).status, 200)
      const overview = { call: 'overview', given: {} }
      assert.equal(
        (await client.call(['page', 'POST', '/page/call', overview], 20 * answerMs)).status,
        200,
      )
    },
  }
}

class Client {
  readonly #scene: Scene
  readonly #sockets = new Agent({ keepAlive: true, maxSockets: 8 })
  readonly #servers = new Map<Server, { readonly url: string; readonly token: string }>()

  constructor(scene: Scene) {
    this.#scene = scene
    scene.opened.defer(() => this.#sockets.destroy())
  }

  /** Starts the servers, which end with the agent. */
  async serve(): Promise<void> {
    const { agent, home, life, logger } = this.#scene
    const worker: A2aWorker = {
      receive: async (turn) => {
        turn.begin()
        turn.artifact({ parts: [textPart(turn.text)] })
      },
      resume: () => {},
    }
    const card = { name: 'agent', description: 'Repeats.', version: '1', skills: [] }
    const hooks = { resolve: () => Promise.reject(new Error('it is outside the scene')) }
    const parts = { port: 0, clock, logger, home: join(home, '..'), sessions: agent, hooks }
    const a2a = life.use(await serveA2a({ ...parts, agents: [{ path: '', card, worker }] }))
    const crossing = new Crossing({ agent, types: ['bridged'], nameOf: () => '' })
    const bridge = life.use(await httpBridge({ crossing, clock, port: 0, admits: () => true }))
    this.#servers
      .set('a2a', { url: a2a.url, token: a2a.token })
      .set('bridge', { url: bridge.url, token: '' })
    await using control = await connectControl(home)
    const { url, token } = await control.call('mcp-token-create', { name: 'web' })
    this.#servers.set('mcp', { url, token }).set('page', { url, token: '' })
    const code = new URL((await control.call('dashboard', {})).url).hash.slice(1)
    const entered = await this.call(['page', 'POST', '/page/enter', { code }], 20 * answerMs)
    this.#servers.set('page', { url, token: JSON.parse(entered.text).key })
  }

  /** Reads a stream of events only for a moment. */
  call(
    [server, method, path, body]: Call,
    waitMs = answerMs,
  ): Promise<{ status: number; text: string }> {
    const { url = '', token } = this.#servers.get(server) ?? {}
    const headers = {
      authorization: `Bearer ${token}`,
      'a2a-version': '1.0',
      'mcp-protocol-version': '2025-11-25',
      'content-type': 'application/json',
      accept: 'application/json, text/event-stream',
    }
    const options = {
      method,
      path,
      headers,
      agent: this.#sockets,
      signal: AbortSignal.timeout(waitMs),
    }
    return new Promise((resolve, reject) => {
      const asked = request(url, options, (answer) => {
        const { statusCode: status = 0 } = answer
        let text = ''
        if (status === 500)
          this.#scene.find(
            `${server} answers ${method} ${path.split('/')[1]?.slice(0, 20)} with 500`,
          )
        if (server !== 'mcp' && /stream|ndjson/.test(answer.headers['content-type'] ?? ''))
          setTimeout(() => asked.destroy(), 5)
        answer.on('data', (chunk) => (text += chunk)).on('error', () => {})
        answer.on('close', () => resolve({ status, text }))
      })
      asked.on('error', reject).end(body === undefined ? undefined : jsonText(body))
    })
  }
}
