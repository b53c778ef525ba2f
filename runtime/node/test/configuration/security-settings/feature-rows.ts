// The rows for listeners, proxies, meshes, hiding and the other optional parts.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeAgent } from '@myelin/node'
import { coreOf } from '../../../../agent/src/core.ts'
import { loopback, type Rows, type Scene, succeeds } from './scene.ts'

export function networkRows({ files, port, capture, tlsPeer }: Scene): Rows {
  const serving = { namedUnless: { 'metrics.port': 9464 } }
  const proxied = { 'proxy.url': `http://127.0.0.1:${port}` }
  const login = { 'proxy.user': 'ann', 'proxy.passwordFile': files.secret }
  const withoutProxy = { beside: { 'proxy.useEnvironment': false }, namedUnless: proxied }
  // The proxy resolves the name, so the agent looks nothing up.
  const logsIn = async (agent: NodeAgent): Promise<boolean> => {
    const address = `/dns/hub.test/tcp/443/p2p/${tlsPeer.id}`
    return /^CONNECT hub\.test:443.*Basic /s.test(await capture(agent.connect(address)))
  }
  const broker = { namedUnless: { 'relay.engine': 'redis://127.0.0.1:1' } }
  const libp2p = { namedUnless: { 'libp2p.isOn': true, 'libp2p.serveRelay': true } }
  const passes = { namedUnless: { 'mesh.admission': 'accept' } }
  return {
    'websocket.origins': {
      value: ['https://example.org'],
      namedUnless: { listen: [`${loopback}/ws`] },
    },
    'quic.requireCookie': {
      value: true,
      namedUnless: { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] },
    },
    'metrics.host': { value: '127.0.0.2', ...serving },
    'metrics.names': { value: ['agent-1'], ...serving },
    'metrics.allow': { value: ['192.0.2.0/24'], ...serving },
    'proxy.url': { value: 'socks5://127.0.0.1:1', refused: /proxy\.url/ },
    'proxy.user': {
      beside: { ...proxied, 'proxy.useEnvironment': false },
      value: 'ann',
      effect: [logsIn, false, true],
    },
    'proxy.passwordFile': { beside: proxied, value: files.secret, namedUnless: login },
    'proxy.bypass': { value: ['.example.org'], ...withoutProxy },
    'proxy.useEnvironment': {
      beside: login,
      value: false,
      effect: [async (agent) => /no proxy/.test(JSON.stringify(await agent.health())), false, true],
    },
    'relay.engineUser': { value: 'ann', ...broker },
    'relay.enginePasswordFile': { value: files.secret, ...broker },
    'libp2p.plainNoise': { value: false, ...libp2p },
    'libp2p.mlDsaKey': { value: true, ...libp2p },
    'libp2p.relayFor': { value: 'trusted', ...libp2p },
    'mesh.admission': {
      beside: { 'mesh.keyFile': files.meshKey },
      value: 'accept',
      effect: [(agent) => agent.security.record().pass !== undefined, false, true],
    },
    'mesh.keyFile': { value: files.meshKey, ...passes },
    'mesh.roles': { value: ['observer'], ...passes },
    'dtn.requireTls': { value: true, namedUnless: { 'dtn.isOn': true } },
  }
}

export function hidingRows({ files, peer, site, port, capture }: Scene): Rows {
  const inMesh = { namedUnless: { 'mesh.isOn': true } }
  const visited = { namedUnless: { 'credentials.accept': ['compression'] } }
  const behindSite = { refusedUnless: { listen: [`${loopback}/htx`] } }
  const ordering = { namedUnless: { 'htx.acme': 'letsencrypt' } }
  const [siteAddress = ''] = site.addresses
  const sitePort = Number(/(\d+)\/htx/.exec(siteAddress)?.[1])
  const callSite = async (agent: NodeAgent, way: string): Promise<void> => {
    await agent.trust.add({ agent: site.id, roles: ['member'], source: 'manual', addedMs: 0 })
    await site.trust.add({ agent: agent.id, roles: ['member'], source: 'manual', addedMs: 0 })
    await agent.connect(siteAddress.replace(/tcp\/\d+\/htx/, way))
  }
  /** What the agent sends first to a site, with TLS or in a WebSocket without it. */
  const sends = (way: string, pattern: RegExp) => async (agent: NodeAgent) =>
    pattern.test(await capture(callSite(agent, `tcp/${port}${way}`)))
  /** The site does not listen on UDP. A cover begins at most a second after the retry. */
  const visitsCover = async (agent: NodeAgent): Promise<boolean> =>
    (await capture(callSite(agent, `udp/${sitePort}/quic-v1/htx`).then(() => sleep(1500)))) !== ''
  /** Padding comes at least every 1.2 s, and a connection without it only has a rare heartbeat. */
  const fillsSilence = async (agent: NodeAgent): Promise<boolean> => {
    let writes = 0
    const tap = createServer((near) => {
      const far = connect(sitePort, '127.0.0.1').on('error', () => near.destroy())
      near.on('error', () => far.destroy()).on('data', () => (writes += 1))
      near.pipe(far).pipe(near)
    }).listen(0, '127.0.0.1')
    await once(tap, 'listening')
    try {
      await callSite(agent, `tcp/${(tap.address() as AddressInfo).port}/htx`)
      await sleep(1000)
      writes = 0
      for (let left = 60; left > 0 && writes < 4; left -= 1) await sleep(100)
      return writes >= 4
    } finally {
      tap.close()
    }
  }
  const connectsDirectly = async (agent: NodeAgent): Promise<boolean> => {
    await succeeds(agent.connect(peer.addresses[0] as string))
    return coreOf(agent).fabric.isConnected(peer.id)
  }
  return {
    'onion.hide': { value: [peer.id], effect: [connectsDirectly, true, false] },
    'onion.hops': { value: 4, ...inMesh },
    'onion.rotateMs': { value: 60_000, ...inMesh },
    'onion.rotateBytes': { value: 4096, ...inMesh },
    'onion.delayMs': { value: 10, ...inMesh },
    'mix.delayMs': { value: 500, ...inMesh },
    'mix.coverMs': { value: 1000, refusedUnless: inMesh.namedUnless },
    'mix.mode': { value: 'balanced', refusedUnless: inMesh.namedUnless },
    'mix.keyExchange': { value: 'sphinx', ...inMesh },
    'mix.authorities': { value: [peer.id], ...inMesh },
    'mix.listed': { value: [peer.id], ...inMesh },
    'mix.peerRate': { value: 10, ...inMesh },
    'mix.drawsDelays': { value: true, ...inMesh },
    'credentials.accept': { value: ['compression'], refused: /needs a mesh/ },
    'credentials.roles': { value: ['observer'], ...visited },
    'credentials.visitsMax': { value: 1, ...visited },
    'credentials.visitMs': { value: 1000, ...visited },
    'htx.isRequired': { value: true, effect: [connectsDirectly, true, false] },
    'htx.site': { value: 'http://127.0.0.1:1', ...behindSite },
    'htx.name': { value: 'site.test', ...behindSite },
    'htx.port': { value: 8443, ...behindSite },
    'htx.acme': { value: 'https://127.0.0.1:1', ...behindSite },
    'htx.acmeEmail': { value: 'ann@example.org', ...ordering },
    'htx.acmePort': { value: 8080, ...ordering },
    // Chromium's ClientHello has the extension for application settings, with h2.
    'htx.browser': {
      value: 'none',
      effect: [sends('/htx', /\x44[\x69\xcd]\0.\0..h2/s), true, false],
    },
    'htx.ech': {
      beside: { 'htx.browser': 'none' },
      value: ['site.test=AEX+DQBB'],
      refusedUnless: { 'htx.browser': 'chromium-133' },
    },
    'htx.covers': {
      beside: { 'tls.caFile': files.ca },
      value: [`127.0.0.1:${port}`],
      effect: [visitsCover, false, true],
    },
    'htx.padding': {
      beside: { 'tls.caFile': files.ca },
      value: true,
      effect: [fillsSilence, false, true],
    },
    'htx.carriers': { value: 'query', effect: [sends('/ws/htx', /^GET \/\?/), false, true] },
    'htx.calibrate': { value: true, effect: [sends('/ws/htx', /^cookie:/im), true, false] },
    'htx.templateFile': { value: files.secret, refused: /templateFile/ },
  }
}

export function workRows({ files, peer }: Scene): Rows {
  const servesPeer = async (agent: NodeAgent): Promise<boolean> => {
    await agent.connect(peer.id)
    await agent.jobs.submit('own', 0)
    const signal = AbortSignal.timeout(3000)
    return await succeeds(peer.jobs.submit('shared', 0, { at: agent.id, signal }))
  }
  const lacksKey = ({ jobs }: NodeAgent): Promise<boolean> =>
    jobs.submit('q', 0, { at: 'redis://127.0.0.1:1', signal: AbortSignal.timeout(1000) }).then(
      () => false,
      (error: Error) => error.message.includes('jobs.keyFile'),
    )
  return {
    'jobs.keyFile': { value: files.secret, effect: [lacksKey, true, false] },
    'jobs.servesPeers': { value: false, effect: [servesPeer, true, false] },
    'topics.keyFile': {
      value: files.secret,
      namedUnless: { 'topics.broker': 'redis://127.0.0.1:1' },
    },
  }
}
