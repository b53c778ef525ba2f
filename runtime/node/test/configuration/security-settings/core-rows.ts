// The rows for keys, sessions, TLS, certificates, permissions and the audit log.

import { once } from 'node:events'
import { connect } from 'node:tls'
import { hasPassphrase, type NodeAgent } from '@myelin/node'
import { settingAt } from '../../../../../packages/config/src/setting-paths.ts'
import { coreOf } from '../../../../agent/src/core.ts'
import { loopback, type Row, type Rows, type Scene, succeeds } from './scene.ts'

/** Observes what every new session of the agent is made with. */
const ofSessions = (path: string, value: unknown, before: unknown, after = value): Row => ({
  value,
  effect: [
    (agent) => settingAt(coreOf(agent).fabric.internals.parts.environment, path),
    before,
    after,
  ],
})
/** Observes the rules that the guard applies to each message. */
const ofGuard = (path: string, value: number, before: number | undefined): Row => ({
  value,
  effect: [(agent) => settingAt(agent.security.access.guard.rules, path), before, value],
})
const offers = (extension: string) => (agent: NodeAgent) =>
  coreOf(agent).fabric.internals.parts.environment.abilities?.extensions?.some(
    (one) => one === extension,
  )
const reaches = (peer: NodeAgent) => (agent: NodeAgent) =>
  succeeds(agent.connect(peer.addresses[0] as string))

/** Resolves with the TLS version of a client of the agent. */
async function versionWith(agent: NodeAgent, options: object): Promise<string | null> {
  const port = Number(agent.addresses[0]?.split('/')[4])
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options })
  const isOpen = await succeeds(once(socket, 'secureConnect'))
  const version = isOpen ? socket.getProtocol() : null
  socket.destroy()
  return version
}

const isEncrypted = ({ configuration }: NodeAgent): Promise<boolean> =>
  hasPassphrase(configuration.home ?? '')

export function keyRows({ files }: Scene): Rows {
  const pkcs11 = { refusedUnless: { 'keys.provider': 'pkcs11' } }
  const vault = { refusedUnless: { 'keys.provider': 'vault' } }
  return {
    passphrase: { value: 'a long passphrase', effect: [isEncrypted, false, true] },
    'keys.provider': { value: 'pkcs11', refused: /keys\.provider .*no provider imports a key/ },
    'keys.label': { value: 'second', namedUnless: pkcs11.refusedUnless },
    'keys.modulePath': { value: files.secret, ...pkcs11 },
    'keys.tokenLabel': { value: 'token', ...pkcs11 },
    'keys.address': { value: 'https://127.0.0.1:1', ...vault },
    'keys.mount': { value: 'other', ...vault },
    'keys.namespace': { value: 'team', ...vault },
    'keys.caFile': { value: files.ca, ...vault },
    'keys.secretFile': { value: files.secret, ...vault },
    'keys.postQuantum': {
      beside: { 'keys.postQuantum': 'ml-dsa-65' },
      value: 'ml-dsa-87',
      refusedUnless: { 'keys.postQuantum': 'ml-dsa-65' },
    },
    'keys.hybridRecords': {
      value: true,
      effect: [(agent) => agent.security.record().encoded.length > 5000, false, true],
    },
    'crypto.isFips': { value: true, refused: /FIPS/ },
  }
}

export function sessionRows({ peer }: Scene): Rows {
  const [aes, chacha] = ['aes-256-gcm', 'chacha20-poly1305']
  const blake = 'aes-256-gcm+blake3'
  const resumes = async (agent: NodeAgent): Promise<boolean | undefined> => {
    await agent.connect(peer.id)
    await agent.sessions.ping(peer.id)
    await agent.disconnect(peer.id)
    await agent.connect(peer.id)
    return coreOf(agent).fabric.sessionsWith(peer.id)[0]?.isResumed
  }
  return {
    'session.handshakeTimeoutMs': ofSessions('handshakeTimeoutMs', 9000, 10_000),
    'session.timestampWindowMs': ofSessions('timestampWindowMs', 1000, 5000),
    'session.rekeyMessages': ofSessions('rekey.messages', 10, 1_000_000),
    'session.rekeyHours': ofSessions('rekey.ms', 1, 86_400_000, 3_600_000),
    'session.rekeyBytes': ofSessions('rekey.bytes', 4096, 2 ** 36),
    'session.ciphers': { value: [chacha], effect: [reaches(peer), true, false] },
    'session.cipherOrder': {
      ...ofSessions('abilities.suites.0', 'listed', blake, aes),
      beside: { 'session.ciphers': [aes, blake] },
    },
    'session.encryptMemory': ofSessions('isMemoryPlain', false, false, true),
    'session.requireHybrid': ofSessions('requireHybrid', false, true),
    'session.postQuantumPeers': { value: 'require', effect: [reaches(peer), true, false] },
    'session.resumption': { value: false, effect: [resumes, true, false] },
    'session.roaming': { value: false, effect: [offers('roaming'), true, false] },
    'session.tellVersion': { value: false, effect: [offers('release'), true, false] },
    'session.earlyData': {
      beside: { 'session.resumption': false },
      value: true,
      namedUnless: { 'session.resumption': true },
    },
  }
}

export function tlsRows({ files, pin, tlsPeer, peer }: Scene): Rows {
  const listen = [`${loopback}/tls`]
  const identity = { 'tls.certificateFile': files.cert, 'tls.keyFile': files.key }
  const server = { ...identity, listen }
  const verifying = { refusedUnless: { 'certificates.anchorsFile': files.ca } }
  const evidence = {
    beside: { 'certificates.chainFile': files.cert },
    namedUnless: { 'certificates.chainFile': undefined },
  }
  const overTls12 = (agent: NodeAgent) => versionWith(agent, { maxVersion: 'TLSv1.2' })
  return {
    'tls.certificateFile': { value: files.cert, refused: /must be set together/ },
    'tls.keyFile': { beside: server, value: files.secret, refused: /tls\.keyFile/ },
    'tls.caFile': { value: files.ca, effect: [reaches(tlsPeer), false, true] },
    'tls.systemAuthorities': {
      beside: { 'tls.rejectUnauthorized': false },
      value: true,
      refusedUnless: { 'tls.rejectUnauthorized': true },
    },
    'tls.pins': { beside: server, value: [pin], refusedUnless: { 'tls.requestCert': true } },
    'tls.requestCert': { value: true, refusedUnless: server },
    'tls.rejectUnauthorized': { value: false, effect: [reaches(tlsPeer), false, true] },
    'tls.versionMin': { beside: server, value: '1.3', effect: [overTls12, 'TLSv1.2', null] },
    'tls.suites': {
      beside: server,
      value: ['TLS_AES_256_GCM_SHA384'],
      effect: [
        (agent) => versionWith(agent, { ciphers: 'TLS_AES_128_GCM_SHA256' }),
        'TLSv1.3',
        null,
      ],
    },
    'certificates.admission': { value: 'require', effect: [reaches(peer), true, false] },
    'certificates.anchorsFile': {
      value: files.ca,
      effect: [(agent) => coreOf(agent).security.certificates.isChecking, false, true],
    },
    'certificates.chainFile': {
      value: files.cert,
      effect: [(agent) => agent.security.certificates.credentials?.chain.length, undefined, 1],
    },
    'certificates.keyFile': { value: files.key, namedUnless: evidence.beside },
    'certificates.revocation': { value: 'hard', ...verifying },
    'certificates.roles': {
      value: ['observer'],
      namedUnless: { 'certificates.admission': 'accept' },
    },
    'certificates.attestedRoles': { value: ['member'], refused: /certificates\.admission/ },
    'certificates.evidenceTcti': { value: 'device', ...evidence },
    'certificates.evidenceCommand': { value: files.secret, ...evidence },
    'certificates.evidenceChainFile': { value: files.ca, ...evidence },
    'certificates.evidenceCollateralFile': { value: files.secret, ...evidence },
    'certificates.network': { value: '123e4567-e89b-12d3-a456-426614174000', ...verifying },
    'certificates.trustDomain': { value: 'example.org', ...verifying },
    'certificates.organizations': { value: ['Example'], ...verifying },
  }
}

export function accessRows({ file, peer }: Scene): Rows {
  const policyFile = file('policy.toml', '[networks]\ndeny = ["127.0.0.0/8"]\n')
  const cedarFile = file('rules.cedar', 'forbid (principal, action, resource);')
  const shutsOut = { effect: [reaches(peer), true, false] } as const
  const isWatched = async (agent: NodeAgent): Promise<boolean> => {
    const { anomalies } = coreOf(agent).security.access
    const used = Promise.withResolvers<void>()
    let isUsed = false
    anomalies.used = () => {
      isUsed = true
    }
    agent.handle('data', () => used.resolve())
    await agent.connect(peer.id)
    await peer.send(agent.id, 'data', Uint8Array.of(1))
    return await used.promise.then(() => isUsed)
  }
  const opensDomain = (agent: NodeAgent): Promise<boolean> =>
    agent.network.dark.open({ name: 'office' }).then(
      () => true,
      (error: Error) => !error.message.includes('access.anonymousPaths'),
    )
  return {
    'access.policyFile': { value: policyFile, ...shutsOut },
    'access.policyCheckMs': { value: 100, namedUnless: { 'access.policyFile': policyFile } },
    'access.cedarFile': { value: cedarFile, ...shutsOut },
    'access.allow': { value: ['192.0.2.0/24'], ...shutsOut },
    'access.deny': { value: ['127.0.0.0/8'], ...shutsOut },
    'access.balancers': {
      beside: { listen: ['/memory/balanced'] },
      value: ['192.0.2.0/24'],
      namedUnless: { listen: [loopback] },
    },
    'access.trustedProxies': { value: ['127.0.0.1'], namedUnless: { listen: [`${loopback}/ws`] } },
    'access.anonymousPaths': { value: 'refuse', effect: [opensDomain, true, false] },
    'response.isWatching': { value: false, effect: [isWatched, true, false] },
    'response.limitMs': ofGuard('response.durationsMs.limit', 5000, 60_000),
    'response.quarantineMs': ofGuard('response.durationsMs.quarantine', 5000, 300_000),
    'response.blockMs': ofGuard('response.durationsMs.block', 5000, 600_000),
    'response.limitedMessagesPerSecond': ofGuard('response.limitedMessagesPerSecond', 1, 10),
    'response.blockedPercentMax': ofGuard('response.blockedPercentMax', 50, 25),
    'response.unblockedMin': ofGuard('response.unblockedMin', 1, 3),
    'rates.messagesPerSecond': ofGuard('rates.messagesPerSecond', 100, 10_000_000),
    'rates.burst': ofGuard('rates.messagesBurst', 100, 20_000_000),
    'rates.bytesPerSecond': ofGuard('rates.bytesPerSecond', 2 ** 25, 2 ** 33),
    'rates.bytesPerDay': {
      beside: { 'access.policyFile': file('rates.toml', '[rates.peer]\nmessagesPerSecond = 9\n') },
      value: 1000,
      refusedUnless: { 'access.policyFile': undefined },
    },
    'rates.networkMessagesPerSecond': ofGuard('networkRates.messagesPerSecond', 100, undefined),
  }
}

export function auditRows({ file, files }: Scene): Rows {
  const logging = { 'audit.mode': 'best-effort' }
  const whileOff = { refusedUnless: logging }
  const anchoring = { ...logging, 'audit.rekorUrl': 'https://127.0.0.1:1' }
  const stamping = { ...anchoring, 'audit.timestampUrl': 'https://127.0.0.1:1' }
  const witness = `https://127.0.0.1:1#witness+1a2b3c4d+BA${'A'.repeat(42)}`
  return {
    'audit.mode': {
      value: 'required',
      effect: [(agent) => agent.security.auditLog !== undefined, false, true],
    },
    'audit.file': { value: file('log.db', ''), ...whileOff },
    'audit.checkpointIntervalMs': { value: 100, ...whileOff },
    'audit.witnesses': { value: [witness], ...whileOff },
    'audit.quorum': {
      beside: logging,
      value: 2,
      refusedUnless: { 'audit.witnesses': [witness, witness.replace(':1#', ':2#')] },
    },
    'audit.rekorUrl': { value: 'https://127.0.0.1:1', refused: /no audit log to anchor/ },
    'audit.rekorKeyFile': { value: files.secret, refusedUnless: anchoring },
    'audit.timestampUrl': { value: 'https://127.0.0.1:1', refused: /only anchors are stamped/ },
    'audit.timestampRootFile': { value: files.ca, refusedUnless: stamping },
    'audit.anchorIntervalMs': { value: 1000, refusedUnless: anchoring },
    'audit.keepDays': { value: 30, ...whileOff },
    'audit.personalFields': { value: ['peer_id'], ...whileOff },
  }
}
