// A hub behind a web server on loopback, which adds the headers that a test names.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { announcesWebServer, webCallers } from '@myelin/transport/web-callers'
import { coreOf } from '../../../agent/src/core.ts'

const trustedProxies = ['127.0.0.1']
const deny = ['192.0.2.0/24']
const announce = ['/dns/hub.test/tcp/443/tls/ws']
const unknown = /^\/unknown-via\/ip4\/127\.0\.0\.1\/tcp\/\d+\/ws/

async function hubOf(t: TestContext, options: CreateAgentOptions = {}) {
  const warnings: string[] = []
  const log = (_level: string, event: string, fields?: Record<string, unknown>): void => {
    if (event === 'setting-without-effect') warnings.push(String(fields?.reason))
  }
  const listen = ['/ip4/127.0.0.1/tcp/0/ws']
  const hub = await createAgent({ listen, logger: { ...silentLogger, log }, ...options })
  t.after(() => hub.close({ drainMs: 0 }))
  const [, hubPort] = /\/tcp\/(\d+)/.exec(hub.addresses[0] ?? '') ?? []
  /** Resolves with the address at which the hub sees a new caller, or with `refused`. */
  const call = async (header?: string, more: CreateAgentOptions = {}): Promise<string> => {
    const server = createServer((near) => {
      const far = connect(Number(hubPort), '127.0.0.1')
      for (const socket of [near, far]) socket.on('error', () => {})
      near.once('data', (head) => {
        const line = header === undefined ? '' : `${header}\r\n`
        const rest = header?.startsWith('Host') ? `${head}`.replace(/Host: .*\r\n/, '') : `${head}`
        far.write(rest.replace('\r\n', `\r\n${line}`))
        near.pipe(far).pipe(near)
      })
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const caller = await createAgent({ trust: [{ agent: hub.id }], ...more })
    t.after(() => caller.close({ drainMs: 0 }).finally(() => server.close()))
    await hub.trust.add({ agent: caller.id, roles: ['member'], source: 'manual', addedMs: 0 })
    const port = String((server.address() as AddressInfo).port)
    const address = `${hub.addresses[0]?.replace(String(hubPort), port).split('/p2p/')[0]}`
    try {
      await caller.connect(`${address}/p2p/${hub.id}`)
    } catch {
      return 'refused'
    }
    await caller.sessions.ping(hub.id)
    return hub.peers().find(({ agent }) => agent === caller.id)?.remoteAddress ?? ''
  }
  return { hub, call, warnings }
}

async function voidLines(agent: NodeAgent): Promise<string[]> {
  const { lines } = await agent.health()
  return lines.filter(({ about }) => about === 'settings').map(({ says }) => says)
}

test('lists apply to the address that a trusted proxy sends, and not to the proxy', async (t) => {
  const access = { trustedProxies, allow: ['198.51.100.0/24', '2001:db8::/32'] }
  const { hub, call, warnings } = await hubOf(t, { access, announce })
  assert.equal(await call('X-Forwarded-For: 198.51.100.7'), '/ip4/198.51.100.7/tcp/0/ws')
  assert.equal(await call('X-Forwarded-For: [2001:db8::7]:81'), '/ip6/2001:db8::7/tcp/81/ws')
  assert.equal(await call('X-Forwarded-For: 198.51.100.7, 192.0.2.1'), 'refused')
  assert.deepEqual([warnings, await voidLines(hub)], [[], []])
  assert.equal(await call('X-Real-IP: 198.51.100.7'), 'refused')
  assert.equal(await call(), 'refused')
})

test('with a named proxy, access.deny refuses callers for which it sends no address', async (t) => {
  const { hub, call } = await hubOf(t, { access: { trustedProxies, deny } })
  assert.equal(await call('X-Forwarded-For: ::ffff:192.0.2.1'), 'refused')
  assert.equal(await call('X-Forwarded-For: 198.51.100.7'), '/ip4/198.51.100.7/tcp/0/ws')
  assert.equal(await call(), 'refused')
  assert.match((await voidLines(hub)).join(), /access\.deny.*such callers are refused/)
  assert.equal(await call('X-Forwarded-For: 127.0.0.1'), 'refused')
})

test('a hub that announces a web server refuses its callers under access.deny, and says so at its start', async (t) => {
  const { hub, call, warnings } = await hubOf(t, { access: { deny }, announce })
  assert.match(
    warnings.join(),
    /^access\.deny has no effect .* 127\.0\.0\.1.* such callers are refused$/,
  )
  assert.deepEqual(await voidLines(hub), warnings)
  assert.equal(await call(), 'refused')
  assert.equal(warnings.length, 1)
})

test('a header shows a proxy that is not named, and is not believed', async (t) => {
  const { call } = await hubOf(t)
  const guarded = await hubOf(t, { access: { deny: ['127.9.0.0/16'] } })
  assert.match(await guarded.call(), /^\/ip4\/127\.0\.0\.1\//)
  for (const header of ['X-Forwarded-For: 198.51.100.7', 'Forwarded: for=x', 'Host: hub.test']) {
    assert.match(await call(header), unknown, header)
    assert.equal(await guarded.call(header), 'refused', header)
  }
  assert.equal(guarded.warnings.length, 1)
  assert.deepEqual(await voidLines(guarded.hub), guarded.warnings)
})

test('access.allow refuses unknown callers, although it lists loopback', async (t) => {
  const { call } = await hubOf(t, { access: { allow: ['127.0.0.0/8'] } })
  assert.notEqual(await call(), 'refused')
  assert.equal(await call('X-Forwarded-For: 127.0.0.1'), 'refused')
})

test("a caller behind a web server cannot announce an address of the hub's machine", async (t) => {
  const local = '/ip4/127.0.0.1/tcp/9'
  const { hub, call } = await hubOf(t)
  const learns = async (header?: string): Promise<boolean | undefined> => {
    const address = await call(header, { announce: [local] })
    const { agent } = hub.peers().find((one) => one.remoteAddress === address) ?? assert.fail()
    return coreOf(hub).fabric.known(agent)?.addresses.includes(local)
  }
  assert.equal(await learns(), true)
  assert.equal(await learns('Via: 1.1 nginx'), false)
})

test('callers of a site behind a trusted proxy have their own addresses', async (t) => {
  const listen = ['/ip4/127.0.0.1/tcp/0/ws/htx']
  const { call } = await hubOf(t, { listen, access: { trustedProxies, deny } })
  assert.equal(await call('X-Forwarded-For: 198.51.100.7'), '/ip4/198.51.100.7/tcp/0/ws/htx')
  assert.equal(await call('X-Forwarded-For: 192.0.2.1'), 'refused')
})

test('an announced address shows a web server unless it can be that of a listener', () => {
  const rows = [
    ['/dns/hub.test/tcp/443/tls/ws', '/ip4/10.0.0.2/tcp/4001/ws', true],
    ['/dns/hub.test/tcp/4001/ws', '/ip4/127.0.0.1/tcp/4001/ws', true],
    ['/ip4/127.0.0.1/tcp/8080/ws', '/ip4/127.0.0.1/tcp/4001/ws', true],
    ['/dns/hub.test/tcp/4001/ws', '/ip4/0.0.0.0/tcp/4001/ws', false],
    ['/dns/localhost/tcp/4001/ws', '/ip4/127.0.0.1/tcp/4001/ws', false],
    ['/dns/hub.test/tcp/4002', '/ip4/127.0.0.1/tcp/4001/ws', false],
  ] as const
  for (const [announced, listening, expected] of rows)
    assert.equal(announcesWebServer([announced], [listening]), expected, announced)
})

test('a direct caller keeps its address, behind a mapped port and whatever its own proxy adds', () => {
  const seen = (announced: string, remoteAddress: string, headers = {}) => {
    const isBehindWebServer = (endsTls: boolean) =>
      announcesWebServer([`/dns/hub.test/tcp/${announced}`], ['/ip4/0.0.0.0/tcp/4001/ws'], endsTls)
    const socket = { remoteAddress, remotePort: 1, localAddress: '10.0.0.2', localPort: 4001 }
    return webCallers({ isBehindWebServer }).admit(socket as Socket, { headers }, '/ws')
  }
  assert.equal(seen('14001/ws', '192.168.1.5'), '/ip4/192.168.1.5/tcp/1/ws')
  assert.equal(seen('4001/ws', '203.0.113.9', { via: '1.1 a' }), '/ip4/203.0.113.9/tcp/1/ws')
  assert.equal(seen('443/tls/ws', '203.0.113.9'), '/ip4/203.0.113.9/tcp/1/ws')
  assert.match(`${seen('443/tls/ws', '192.168.1.5')}`, /^\/unknown-via/)
  assert.match(`${seen('443/tls/ws', '203.0.113.9', { via: '1.1 a' })}`, /^\/unknown-via/)
})
