// All webhooks here are servers on loopback, and names resolve to what the test says. Nothing is
// sent to an address that is only checked.

import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, test } from 'node:test'
import type { A2aHttpServer } from '@myelin/a2a'
import { hookTarget, isInside } from '../src/webhooks/webhook-address.ts'
import { card, clientsOf, gate, type Json, meets, message, openWorld, worker } from './a2a-world.ts'

interface Notification {
  readonly headers: Json
  readonly body: Json
}

const received: Notification[] = []
let refusals = 0
let arrived = Promise.withResolvers<void>()
const hook = createServer(async (request, response) => {
  let text = ''
  for await (const chunk of request) text += chunk
  if (refusals > 0) {
    refusals -= 1
    response.writeHead(503).end()
    return
  }
  received.push({ headers: request.headers, body: JSON.parse(text) })
  response.writeHead(204).end()
  arrived.resolve()
  arrived = Promise.withResolvers()
})

const agents = [
  { path: '', card: { ...card, capabilities: { pushNotifications: true } }, worker },
] as const
let world: A2aHttpServer
let url = ''
before(async () => {
  await new Promise<void>((done) => hook.listen(0, '127.0.0.1', done))
  url = `http://hook.example:${(hook.address() as AddressInfo).port}/a`
  const resolve = async () => ['127.0.0.1']
  world = await openWorld({ agents, hooks: { allowed: ['hook.example'], resolve } })
})
after(async () => {
  await world[Symbol.asyncDispose]()
  hook.closeAllConnections()
  hook.close()
})

async function notifications(count: number): Promise<readonly Notification[]> {
  while (received.length < count) await arrived.promise
  return received.splice(0)
}

test('a webhook gets each event with its credentials, and again if it fails', async () => {
  meets('PUSH-DELIVER-001', 'PUSH-DELIVER-002', 'PUSH-DELIVER-003', 'PUSH-CREATE-002')
  refusals = 1
  const authentication = { scheme: 'Bearer', credentials: 'secret' }
  const taskPushNotificationConfig = { url, token: 'mine', authentication }
  const configuration = { taskPushNotificationConfig }
  const [client] = clientsOf(world.url)
  await client?.call('SendMessage', { ...message('work'), configuration })
  const all = await notifications(4)
  assert.deepEqual(
    all.map(({ body }) => Object.keys(body)),
    [['task'], ['statusUpdate'], ['artifactUpdate'], ['statusUpdate']],
  )
  for (const { headers } of all) {
    assert.equal(headers.authorization, 'Bearer secret')
    assert.equal(headers['x-a2a-notification-token'], 'mine')
    assert.equal(headers['content-type'], 'application/a2a+json')
  }
})

test('webhooks can be created, read, listed and deleted', async () => {
  meets('PUSH-CREATE-001', 'PUSH-GET-001', 'PUSH-GET-002', 'PUSH-LIST-001')
  meets('PUSH-DEL-001', 'PUSH-DEL-002')
  for (const { call } of clientsOf(world.url)) {
    const configuration = { returnImmediately: true }
    const { id: taskId } = (await call('SendMessage', { ...message('wait'), configuration })).result
      .task
    const made = (await call('CreateTaskPushNotificationConfig', { taskId, url })).result
    const { id } = made
    assert.deepEqual(made, { id, taskId, url })
    const named = { taskId, id }
    assert.deepEqual((await call('GetTaskPushNotificationConfig', named)).result, made)
    const { configs } = (await call('ListTaskPushNotificationConfigs', { taskId })).result
    assert.deepEqual(configs, [made])
    for (const _time of [1, 2])
      assert.deepEqual((await call('DeleteTaskPushNotificationConfig', named)).result, {})
    const gone = await call('GetTaskPushNotificationConfig', named)
    assert.equal(gone.reason, 'TASK_NOT_FOUND')
    gate.open()
    await call('SendMessage', message('say after it'))
    assert.deepEqual(received, [])
  }
})

test('an agent without push notifications says so', async () => {
  meets('CORE-CAP-001')
  await using quiet = await openWorld()
  for (const { call } of clientsOf(quiet.url)) {
    const { reason } = await call('CreateTaskPushNotificationConfig', { taskId: 'x', url })
    assert.equal(reason, 'PUSH_NOTIFICATION_NOT_SUPPORTED')
  }
})

test('addresses of this machine, private networks and clouds are inside', () => {
  const inside = `127.0.0.1 127.8.9.1 0.0.0.0 10.1.2.3 172.16.0.1 172.31.255.255 192.168.1.1 169.254.169.254
    100.64.0.1 192.0.0.192 224.0.0.1 255.255.255.255 :: ::1 fe80::1 fc00::1 fd00:ec2::254 ff02::1
    ::ffff:127.0.0.1 ::ffff:a9fe:a9fe ::7f00:1 64:ff9b::7f00:1 2002:7f00:1:: no-address`
  for (const address of inside.split(/\s+/)) assert.ok(isInside(address), address)
  for (const address of ['93.184.215.14', '172.32.0.1', '2606:2800:21f::1', '100.128.0.1'])
    assert.ok(!isInside(address), address)
})

test('a webhook that leads inside is refused, however it is written', async () => {
  const names: Readonly<Record<string, readonly string[]>> = {
    'public.example': ['93.184.215.14'],
    'mixed.example': ['93.184.215.14', '10.0.0.1'],
    'rebound.example': ['127.0.0.1'],
  }
  const resolve = async (host: string) => names[host] ?? Promise.reject(new Error('unknown'))
  const check = (written: string, allowed: readonly string[] = []) =>
    hookTarget(written, { resolve, allowed })
  assert.deepEqual((await check('https://public.example/x')).addresses, ['93.184.215.14'])
  // It may come into being later, and is looked up again for each notification.
  assert.deepEqual((await check('https://later.example/x')).addresses, [])
  for (const written of [
    'http://127.0.0.1/',
    'http://2130706433/',
    'http://0x7f.1/',
    'http://[::ffff:127.0.0.1]/',
    'http://169.254.169.254/latest/meta-data',
    'https://mixed.example/',
    'https://rebound.example/',
    'ftp://public.example/',
    'https://user:word@public.example/',
    'nonsense',
  ])
    await assert.rejects(check(written), { name: 'RequestMalformedError' }, written)
  const allowed = await check('http://127.0.0.1:8080/', ['127.0.0.1:8080'])
  assert.deepEqual(allowed.addresses, ['127.0.0.1'])
  await assert.rejects(check('http://127.0.0.1:9090/', ['127.0.0.1:8080']))
})

test('a client cannot create a webhook that leads inside', async () => {
  const resolve = async () => ['10.0.0.1']
  await using strict = await openWorld({ agents, hooks: { resolve } })
  for (const { call } of clientsOf(strict.url)) {
    const taskPushNotificationConfig = { url: 'https://intranet.example/' }
    const configuration = { taskPushNotificationConfig }
    const { reason, message: says } = await call('SendMessage', {
      ...message('work'),
      configuration,
    })
    assert.equal(reason, 'INVALID_PARAMS')
    assert.match(says ?? '', /leads to a private network/)
  }
})
