import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type LogFields, type Logger, ok } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { compromiseStatement, type PolicyEngine } from '@myelin/guard'
import { type AgentId, AgentKeys } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { VirtualClock, verifies } from '@myelin/testkit'

const bytes = (text: string) => new TextEncoder().encode(text)
let doors = 0

async function couple(
  options: Parameters<typeof createAgent>[0] = {},
  roles: string[] = ['member'],
) {
  doors += 1
  const listen = [`/memory/access-${doors}`]
  const server = await createAgent({ name: 'server', listen, ...options })
  server.handle('echo', ({ payload }) => payload)
  server.handle('neural-update', () => undefined)
  const client = await createAgent({ name: 'client' })
  await client.join(await server.invite({ roles }), { roles: ['member'] })
  const end = () => Promise.all([server.close(), client.close()])
  return { server, client, end }
}

const update = (model: string) => ({
  model,
  round: 1,
  kind: 'weights' as const,
  examples: 1,
  shapes: [[1]],
  data: new Uint8Array(4),
})

/** A logger that can be waited for. */
function listener() {
  const waiting = new Map<string, (fields: LogFields) => void>()
  const logger: Logger = {
    log: (_level, event, fields = {}) => waiting.get(event)?.(fields),
    child: () => logger,
  }
  const next = (event: string) =>
    new Promise<LogFields>((resolve) => {
      waiting.set(event, resolve)
    })
  return { logger, next }
}

test('a changed policy file takes effect on open sessions, and a broken one changes nothing', async () => {
  verifies('R071', 'R072')
  const folder = await mkdtemp(join(tmpdir(), 'myelin-policy-'))
  const policyFile = join(folder, 'policy.toml')
  const write = (sends: string) =>
    writeFile(policyFile, `[roles.member]\nsends = [${sends}]\nreceives = ["*"]\n`)
  await write('"echo"')
  const { logger, next } = listener()
  const { server, client, end } = await couple({
    logger,
    access: { policyFile, policyCheckMs: 100 },
  })
  const ask = () => client.request(server.id, 'echo', bytes('x'))
  assert.equal((await ask()).type, 'echo')
  const changed = next('policy-changed')
  await write('"ping", "status-update"')
  await changed
  await assert.rejects(ask(), { code: 'FABRIC_FORBIDDEN' })
  const refused = next('policy-refused')
  await write('"No Type"')
  assert.match(String((await refused).faults), /roles\.member\.sends.*expected a message type/)
  await assert.rejects(ask(), { code: 'FABRIC_FORBIDDEN' })
  const mended = next('policy-changed')
  await write('"echo", "ping"')
  await mended
  assert.equal((await ask()).type, 'echo')
  await end()
  await rm(folder, { recursive: true })
})

for (const [networks, replaced] of [
  ['deny = ["203.0.113.0/24"]', 'access.deny'],
  ['allow = []', 'access.allow'],
  ['allow = ["198.51.100.0/24", "203.0.113.0/24"]', 'access.allow'],
  ['deny = ["203.0.113.0/24", "192.0.2.0/24"]', undefined],
] as const)
  test(`a policy file with ${networks} ${replaced ? `is refused beside ${replaced}` : 'adds to the settings'}`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'myelin-policy-'))
    t.after(() => rm(folder, { recursive: true }))
    const policyFile = join(folder, 'policy.toml')
    await writeFile(policyFile, `[networks]\n${networks}\n`)
    const access = { policyFile, allow: ['198.51.100.0/24'], deny: ['192.0.2.0/24'] }
    const starting = createAgent({ access })
    if (replaced === undefined) await (await starting).close()
    else await assert.rejects(starting, new RegExp(`${replaced} has no effect`))
  })

test('an agent does not start with a broken policy file', async () => {
  const access = { policyFile: '/nowhere/policy.toml' }
  await assert.rejects(createAgent({ access }), {
    code: 'NODE_CONFIGURATION',
    message: /the file does not exist/,
  })
})

test('a blocked peer loses its session and gets no other until the block is lifted', async () => {
  verifies('R193')
  const { server, client, end } = await couple()
  const ask = () => client.request(server.id, 'echo', bytes('x'))
  await ask()
  const gone = new Promise<void>((resolve) => {
    client.sessions.watch(({ kind }) => kind === 'disconnected' && resolve())
  })
  const { restraints } = server.security.access.guard
  restraints.put(client.id, 'block', 60_000, 'a test')
  await gone
  await assert.rejects(client.connect(server.id))
  await assert.rejects(server.connect(client.id))
  assert.equal(restraints.lift(client.id), true)
  assert.equal((await ask()).type, 'echo')
  await end()
})

test('an agent whose key is compromised is out for good, over restarts too', async () => {
  verifies('R193')
  const store = memoryStore()
  const thief = AgentKeys.generate(systemRandom)
  const trust = [{ agent: thief.agent }]
  const first = await createAgent({ store, trust })
  first.security.access.responder.accused(compromiseStatement(thief))
  await first.close()
  const second = await createAgent({ store })
  assert.equal(second.trust.get(thief.agent), undefined)
  assert.equal(second.security.access.guard.isBlocked(thief.agent), true)
  second.security.access.guard.restraints.lift(thief.agent)
  await second.close()
  const third = await createAgent({ store })
  assert.equal(third.security.access.guard.isBlocked(thief.agent), false)
  await third.close()
})

test('a token that its peer shows lends rights on the open session', async () => {
  verifies('R070')
  const { server, client, end } = await couple({}, ['observer'])
  const send = (model: string) => client.request(server.id, 'neural-update', update(model))
  await assert.rejects(send('digits'), { code: 'FABRIC_FORBIDDEN' })
  const nowMs = Date.now()
  const token = (holder: AgentId) =>
    server.security.lend({
      holder,
      roles: ['worker'],
      resource: 'model/digits',
      notBeforeMs: nowMs,
      expiresMs: nowMs + 60_000,
    })
  await client.security.show(server.id, await token(client.id))
  assert.equal((await send('digits')).type, 'data')
  await assert.rejects(send('cats'), { code: 'FABRIC_FORBIDDEN' })
  const stolen = client.security.show(server.id, await token(server.id))
  await assert.rejects(stolen, { code: 'FABRIC_FORBIDDEN', message: /token_holder/ })
  await end()
})

test('a token lets a stranger in, and out again when it ends', async () => {
  verifies('R070')
  const clock = new VirtualClock()
  const server = await createAgent({ listen: ['/memory/strangers'], clock })
  server.handle('echo', ({ payload }) => payload)
  const trust = [{ agent: server.id }]
  const stranger = await createAgent({ trust, clock })
  const thief = await createAgent({ trust, clock })
  const { staticKey } = server.security.record()
  for (const agent of [stranger, thief])
    agent.sessions.learn({ agent: server.id, addresses: ['/memory/strangers'], staticKey })
  const notBeforeMs = clock.wallMs()
  const terms = { holder: stranger.id, roles: ['observer'], notBeforeMs }
  const token = await server.security.lend({ ...terms, expiresMs: notBeforeMs + 60_000 })
  await assert.rejects(stranger.connect(server.id), { code: 'SESSION_NOT_TRUSTED' })
  await assert.rejects(thief.connect(server.id, { token }), { code: 'SESSION_TOKEN_UNKNOWN' })
  await stranger.connect(server.id, { token })
  const ask = (type: string) => stranger.request(server.id, type, bytes('x'))
  assert.equal((await ask('echo')).type, 'echo')
  await assert.rejects(ask('data'), { code: 'FABRIC_FORBIDDEN' })
  // It comes back by itself while the token lasts.
  await stranger.disconnect(server.id)
  assert.equal((await ask('echo')).type, 'echo')
  const gone = new Promise<void>((resolve) => {
    server.sessions.watch(({ kind }) => kind === 'disconnected' && resolve())
  })
  await clock.advance(60_000)
  await gone
  await assert.rejects(stranger.connect(server.id), { code: 'SESSION_NOT_TRUSTED' })
  await assert.rejects(stranger.connect(server.id, { token }), { code: 'SESSION_TOKEN_EXPIRED' })
  await Promise.all([server, stranger, thief].map((agent) => agent.close({ drainMs: 0 })))
})

test('a role can be limited to what messages are about', async () => {
  verifies('R071')
  const policy = { member: { sends: ['*'], receives: ['*'], resources: ['model/digits*'] } }
  const { server, client, end } = await couple({ policy })
  const send = (model: string) => client.request(server.id, 'neural-update', update(model))
  assert.equal((await send('digits-2')).type, 'data')
  await assert.rejects(send('cats'), { code: 'FABRIC_FORBIDDEN' })
  assert.equal(server.security.log.recent().at(-1)?.detail, 'neural-update about model/cats')
  await end()
})

test('a role can be limited to operations, models and layers of a network', async () => {
  verifies('R291')
  const sends = ['forward-data', 'neural-update']
  const capabilities = ['forward-propagation', 'backpropagation'] as const
  const resources = ['layer/1', 'model/digits*']
  const policy = { member: { sends, receives: ['*'], capabilities, resources } }
  const { server, client, end } = await couple({ policy })
  server.handle('forward-data', () => undefined)
  server.handle('backward-data', () => undefined)
  const values = Float32Array.of(1)
  const forward = (layer: number) => client.request(server.id, 'forward-data', { layer, values })
  const isForbidden = { code: 'FABRIC_FORBIDDEN' }
  await forward(1)
  await assert.rejects(forward(2), isForbidden)
  assert.equal(server.security.log.recent().at(-1)?.detail, 'forward-data about layer/2')
  const backward = client.request(server.id, 'backward-data', { layer: 1, gradients: values })
  await assert.rejects(backward, isForbidden)
  await client.request(server.id, 'neural-update', update('digits-2'))
  await assert.rejects(client.request(server.id, 'neural-update', update('cats')), isForbidden)
  await end()
})

test('who tries everything that it may not is quarantined in a small swarm, and everybody hears of it', async () => {
  verifies('R192', 'R193')
  const { server, client, end } = await couple({}, ['observer'])
  const incident = new Promise<string>((resolve) => {
    server.security.access.responder.watch(({ action, cause }) => resolve(`${action} for ${cause}`))
  })
  const types = Array.from({ length: 13 }, (_, i) => `probe-${i}`)
  for (const name of types) {
    client.types.register({ name, encode: () => bytes('x'), decode: ok })
    await client.request(server.id, name, bytes('x')).catch(() => {})
  }
  assert.match(await incident, /^quarantine for capability-use: more than 12 different things/)
  assert.equal(server.security.access.guard.restraints.get(client.id)?.kind, 'quarantine')
  await end()
})

test('a peer that is blocked in the middle of its messages is gone at once, and nothing else breaks', async () => {
  verifies('R193')
  const response = { blockedPercentMax: 100, unblockedMin: 0 }
  const { server, client, end } = await couple({ response }, ['observer'])
  const other = await createAgent()
  await other.join(await server.invite({ roles: ['member'] }), { roles: ['member'] })
  const gone = new Promise<void>((resolve) => {
    client.sessions.watch(({ kind }) => kind === 'disconnected' && resolve())
  })
  const types = Array.from({ length: 40 }, (_, i) => `probe-${i}`)
  for (const name of types) client.types.register({ name, encode: () => bytes('x'), decode: ok })
  const outcomes = await Promise.allSettled([
    ...types.map((type) => client.request(server.id, type, bytes('x'))),
    ...types.map((type) => client.send(server.id, type, bytes('x'))),
  ])
  await gone
  assert.ok(outcomes.slice(0, 40).every(({ status }) => status === 'rejected'))
  assert.equal(server.security.access.guard.isBlocked(client.id), true)
  assert.equal((await other.request(server.id, 'echo', bytes('x'))).type, 'echo')
  await Promise.all([end(), other.close()])
})

test('ending the session of an agent that loses its trust raises no alarm', async () => {
  const { server, client, end } = await couple({}, ['member'])
  const gone = new Promise<void>((resolve) => {
    server.sessions.watch(({ kind }) => kind === 'disconnected' && resolve())
  })
  await server.trust.remove(client.id)
  await gone
  assert.equal(server.security.log.counts['session-broken'], undefined)
  assert.deepEqual(server.peers(), [])
  await end()
})

test('nobody connects from a denied network, and sessions from one that becomes so end', async () => {
  verifies('R168')
  const listen = ['/ip4/127.0.0.1/tcp/0']
  const closed = await createAgent({ listen, access: { deny: ['127.0.0.0/8'] } })
  const open = await createAgent({ listen })
  const client = await createAgent()
  const joins = async (agent: NodeAgent) =>
    client.join(await agent.invite({ roles: ['member'] }), { roles: ['member'] })
  await assert.rejects(joins(closed))
  assert.equal(closed.security.log.counts['address-denied'], 1)
  assert.equal(closed.security.log.counts['handshake-refused'], undefined, 'before any handshake')
  await joins(open)
  const gone = new Promise<void>((resolve) => {
    client.sessions.watch(({ kind }) => kind === 'disconnected' && resolve())
  })
  const { guard } = open.security.access
  guard.replaceRules({ ...guard.rules, networks: { allow: ['192.0.2.0/24'], deny: [] } })
  await gone
  await Promise.all([closed, open, client].map((agent) => agent.close()))
})

test('a policy engine has the last word on sessions, and is asked for no message', async () => {
  verifies('R071')
  const asked: string[] = []
  const policyEngine: PolicyEngine = {
    authorize: ({ roles }) => {
      asked.push(roles.join())
      return roles.includes('observer') ? 'deny' : 'allow'
    },
  }
  const { server, client, end } = await couple({ policyEngine })
  for (let i = 0; i < 3; i += 1) await client.request(server.id, 'echo', bytes('x'))
  assert.deepEqual(asked, ['member'])
  const observer = await createAgent()
  const joined = observer.join(await server.invite({ roles: ['observer'] }), {
    roles: ['member'],
  })
  await assert.rejects(joined, { code: 'SESSION_NOT_TRUSTED' })
  await observer.close()
  await end()
})

test('Cedar policies of the configuration are read at the start, or the agent does not start', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-cedar-'))
  const cedarFile = join(folder, 'sessions.cedar')
  await writeFile(cedarFile, 'forbid (principal, action, resource);')
  const closed = await createAgent({ listen: ['/memory/cedar'], access: { cedarFile } })
  const client = await createAgent()
  await assert.rejects(
    client.join(await closed.invite({ roles: ['member'] }), { roles: ['member'] }),
    { code: 'SESSION_NOT_TRUSTED' },
  )
  await Promise.all([closed.close(), client.close()])
  await writeFile(cedarFile, 'forbid')
  await assert.rejects(createAgent({ access: { cedarFile } }), { code: 'GUARD_POLICY' })
  await rm(folder, { recursive: true })
})
