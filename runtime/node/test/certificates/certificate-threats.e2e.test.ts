// The eight threats that document 002 names, one attack each, on two agents that know each other by certificates alone.
// Whoever attacks owns the line between them, and has a certificate of the same authority.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type AgentOptions,
  type CertifiedAgent,
  CertifiedSwarm,
  nextEnd,
} from '@myelin/fixtures/certificates/certified-swarm'
import { publicKeyOf } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { type Line, lineTo, portOf } from './line.ts'

verifies('R182')

const bytes = (text: string) => new TextEncoder().encode(text)
const secret = 'MARKER-of-what-the-agents-say'
/** Names are searched for in ciphertext, where a short one turns up by chance. */
const bobsName = 'bob-the-dialler'
const tcp = { listen: ['/ip4/127.0.0.1/tcp/0'] }

interface Scene extends AsyncDisposable {
  readonly swarm: CertifiedSwarm
  readonly alice: CertifiedAgent
  readonly bob: CertifiedAgent
  readonly line: Line
  /** Where bob believes alice to be. */
  readonly address: string
  /** What alice's handler was given. */
  readonly heard: string[]
}

async function scene(bobs: AgentOptions = {}): Promise<Scene> {
  const swarm = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice-the-listener', tcp)
  const bob = await swarm.agent(bobsName, { ...tcp, ...bobs })
  const heard: string[] = []
  alice.agent.handle('echo', ({ payload }) => {
    heard.push(Buffer.from(payload).toString())
    return payload
  })
  const line = await lineTo(portOf(alice.agent.addresses[0] as string))
  const address = `${line.address}/p2p/${alice.agent.id}`
  const close = async () => {
    await line[Symbol.asyncDispose]()
    await swarm[Symbol.asyncDispose]()
  }
  return { swarm, alice, bob, line, address, heard, [Symbol.asyncDispose]: close }
}

const counts = ({ agent }: CertifiedAgent) => agent.security.log.counts

test('eavesdropping: neither words nor names nor certificates are on the line', async () => {
  await using it = await scene()
  await it.bob.agent.request(it.address, 'echo', bytes(secret))
  assert.deepEqual(it.heard, [secret])
  const seen = it.line.connections.flatMap((one) => [one.toListener, one.toDialler])
  const all = Buffer.concat(seen)
  assert.ok(all.length > 3_000)
  for (const { agent, issued } of [it.alice, it.bob]) {
    const { subject, tbs } = issued.certificate
    const known = [bytes(secret), bytes(agent.name), publicKeyOf(agent.id), subject.encoded, tbs]
    for (const one of known) assert.equal(all.includes(one), false)
  }
})

test('a man in the middle, with a certificate of his own, is not taken for alice', async () => {
  await using it = await scene()
  const mallory = await it.swarm.agent('mallory', { ...tcp, shows: it.alice })
  const lure = `${mallory.agent.addresses[0]?.split('/p2p/')[0]}/p2p/${it.alice.agent.id}`
  await assert.rejects(it.bob.agent.connect(lure), { code: 'SESSION_WRONG_AGENT' })
  // Under his own name he shows her certificate, which does not name him.
  const own = mallory.agent.addresses[0] as string
  await assert.rejects(it.bob.agent.connect(own), { code: 'SESSION_CERTIFICATE' })
  assert.equal(counts(it.bob)['certificate-invalid'], 1)
})

test('replay: a recorded session says nothing a second time', async () => {
  await using it = await scene()
  await it.bob.agent.request(it.address, 'echo', bytes(secret))
  const [recorded] = it.line.connections
  await it.line.say(recorded?.toListener as Buffer)
  assert.deepEqual(it.heard, [secret])
  assert.equal(counts(it.alice)['handshake-refused'], 1)
  assert.equal(it.alice.agent.peers().length, 1)
})

test('tampering: one flipped bit ends the session, and no handler sees it', async () => {
  await using it = await scene()
  await it.bob.agent.request(it.address, 'echo', bytes('before'))
  it.line.alter = (chunk, direction) => {
    const altered = Buffer.from(chunk)
    if (direction === 'toListener')
      altered.writeUInt8((altered.at(-1) as number) ^ 1, altered.length - 1)
    return altered
  }
  const ended = nextEnd(it.alice.agent)
  await assert.rejects(it.bob.agent.request(it.alice.agent.id, 'echo', bytes(secret)))
  assert.equal(await ended, 'SESSION_RECORD_OPEN')
  assert.deepEqual(it.heard, ['before'])
  assert.equal(counts(it.alice)['session-broken'], 1)
})

test('unauthorised access: who has no certificate does not reach a handler', async () => {
  await using it = await scene({ shows: 'nothing' })
  const request = it.bob.agent.request(it.address, 'echo', bytes(secret))
  await assert.rejects(request, { code: 'SESSION_NOT_TRUSTED' })
  assert.deepEqual(it.heard, [])
})

test('capability escalation: neither the agent nor an authority below adds a right', async () => {
  await using it = await scene({ capabilities: 0x01 })
  const { authority } = it.swarm
  const values = Float32Array.of(1)
  const seen: string[] = []
  it.alice.agent.handle('forward-data', ({ type }) => void seen.push(type))
  it.alice.agent.handle('backward-data', ({ type }) => void seen.push(type))
  await it.bob.agent.request(it.address, 'forward-data', { layer: 0, values }).catch(() => {})
  const forbidden = it.bob.agent.request(it.alice.agent.id, 'backward-data', {
    layer: 0,
    gradients: values,
  })
  await assert.rejects(forbidden, { code: 'FABRIC_INCAPABLE' })
  assert.deepEqual(seen, ['forward-data'])
  assert.equal(counts(it.alice)['capabilities-insufficient'], 1)
  // An authority that may pass on one right is refused two; what it signed all the same would count for one.
  await authority.createIssuer('narrow', {
    profile: 'intermediate',
    parent: 'root',
    subject: { commonName: 'Narrow' },
    algorithm: 'ecdsa-p256',
    lifetimeMs: 86_400_000 * 30,
    capabilities: 0x01,
    policy: {},
  })
  const greedy = await authority.issue({
    issuer: 'narrow',
    profile: 'agent',
    subject: { commonName: 'greedy' },
    publicKey: it.bob.issued.certificate.publicKey,
    capabilities: 0x03,
  })
  assert.deepEqual(greedy, { ok: false, fault: 'capabilities_above_issuer' })
})

test('forgery: an authority of the same name is not the same authority', async () => {
  await using it = await scene()
  await using forged = await CertifiedSwarm.open()
  const { anchors } = it.swarm
  const mallory = await forged.agent(bobsName, { ...tcp, certificates: { anchors } })
  await assert.rejects(mallory.agent.connect(it.address), { code: 'SESSION_CERTIFICATE' })
  assert.equal(counts(it.alice)['certificate-invalid'], 1)
})

test('hijacking: whoever takes over the connection cannot go on with the session', async () => {
  await using it = await scene()
  await it.bob.agent.request(it.address, 'echo', bytes('before'))
  const [recorded] = it.line.connections
  const ended = nextEnd(it.alice.agent)
  // The last record once more, as bob sent it: its number has been used.
  const said = recorded?.toListener as Buffer
  it.line.inject('toListener', said.subarray(said.lastIndexOf(said.subarray(0, 5))))
  assert.equal(await ended, 'SESSION_RECORD_OPEN')
  assert.deepEqual(it.heard, ['before'])
})
