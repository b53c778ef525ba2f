// Mail of agents whose certificates are required, at moments at which there is no good one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { addressOf, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import type { AgentId } from '@myelin/identity'
import { type MailKeepers, mailTtlMsMax, sealedPath } from '@myelin/mail'
import type { NodeAgent } from '@myelin/node'
import { coreOf } from '@myelin/node'
import type { Credentials } from '@myelin/session'
import { eventually } from '@myelin/testkit'

const hourMs = 3_600_000

/** Resolves to the first parcel that a broker gets, which knows of no certificates. */
function viaBroker(
  from: NodeAgent,
  to: NodeAgent,
  sealing: Pick<Parameters<typeof sealedPath>[0], 'signer' | 'clock'>,
): Promise<Uint8Array> {
  const { promise: kept, resolve } = Promise.withResolvers<Uint8Array>()
  const nothing = { [Symbol.dispose]: () => {} }
  const keepers: MailKeepers = {
    of: () => ({
      open: [{ name: 'broker', keep: async (_to, { sealed }) => void resolve(sealed.slice()) }],
      reason: '',
    }),
    seekRecord: () => {},
    need: () => nothing,
    watch: () => nothing,
  }
  const parts = { ...sealing, random: systemRandom, keepers }
  from.mail.box.addPath(
    sealedPath({ ...parts, name: 'relay', recordOf: () => to.security.record() }),
  )
  return kept
}

test('mail waits for the certificate of its sender, also where the recipient has written to it', async () => {
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require' } as const
  const { agent: alice, keys } = await swarm.agent('alice', { certificates })
  const { agent: bob } = await swarm.agent('bob', { certificates })
  const letter = bob.send(alice.id, 'data', utf8Encode('hello'), { receipt: 'stored' })
  letter.catch(() => {})

  const kept = viaBroker(alice, bob, { signer: keys, clock: systemClock })
  alice.send(bob.id, 'data', utf8Encode('answer'), { receipt: 'stored' }).catch(() => {})
  const sealed = await kept

  assert.equal(await bob.network.relay?.take(sealed), 'mail_stranger')
  const shown = alice.security.certificates.credentials as Credentials
  assert.ok(coreOf(bob).security.access.judge.learnCredentials(alice.id, shown))
  assert.equal(await bob.network.relay?.take(sealed), undefined)
  const mail = await bob.mail.inbox().next()
  assert.equal(utf8Decode(mail?.payload as Uint8Array), 'answer')
})

test('mail with the longest life is accepted although the clock of its sender has gone back', async () => {
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require' } as const
  const { agent: alice, keys } = await swarm.agent('alice', { certificates })
  const { agent: bob } = await swarm.agent('bob', { certificates })
  assert.ok(
    coreOf(bob).security.access.judge.learnCredentials(
      alice.id,
      alice.security.certificates.credentials as Credentials,
    ),
  )
  const clock = { ...systemClock, wallMs: () => Date.now() - hourMs }
  const kept = viaBroker(alice, bob, { signer: keys, clock })
  const options = { receipt: 'stored', ttlMs: mailTtlMsMax } as const
  alice.send(bob.id, 'data', utf8Encode('hello'), options).catch(() => {})
  assert.equal(await bob.network.relay?.take(await kept), undefined)
})

test('mail that comes while the certificate of its sender seems to have ended comes again', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { alice, bob, off } = await pairWithClock(swarm)
  off.ms = 2 * hourMs
  const sent = alice.send(bob.id, 'data', utf8Encode('hello'), { receipt: 'stored' })
  await refused(bob)
  off.ms = 0
  await sent
  const mail = await bob.mail.inbox().next()
  assert.equal(utf8Decode(mail?.payload as Uint8Array), 'hello')
})

/** Alice and Bob, whose clock can be wrong. */
async function pairWithClock(swarm: CertifiedSwarm) {
  const certificates = { admission: 'require' } as const
  const { agent: alice } = await swarm.agent('alice', { certificates, lifetimeMs: hourMs })
  const off = { ms: 0 }
  const clock = { ...systemClock, wallMs: () => Date.now() + off.ms }
  const bob = await swarm.agent('bob', { certificates, clock })
  await alice.connect(addressOf(bob))
  return { alice, bob: bob.agent, off }
}

test('a recipient whose clock is wrong leaves mail with the broker', async () => {
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require' } as const
  let offMs = 0
  const clock = { ...systemClock, wallMs: () => Date.now() + offMs }
  const options = { certificates, lifetimeMs: hourMs }
  const { agent: alice, keys } = await swarm.agent('alice', options)
  const { agent: bob } = await swarm.agent('bob', { ...options, clock })
  coreOf(bob).security.access.judge.learnCredentials(
    alice.id,
    alice.security.certificates.credentials as Credentials,
  )
  const kept = viaBroker(alice, bob, { signer: keys, clock: systemClock })
  alice.send(bob.id, 'data', utf8Encode('hello'), { receipt: 'stored' }).catch(() => {})
  const sealed = await kept
  for (offMs of [2 * hourMs, -2 * hourMs])
    assert.equal(await bob.network.relay?.take(sealed), 'mail_no_room')
  offMs = 0
  assert.equal(await bob.network.relay?.take(sealed), undefined)
})

test('mail that a broker deletes after a refusal for a certificate arrives when that is good', {
  tags: ['slow'],
}, async () => {
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require' } as const
  let offMs = 0
  const clock = { ...systemClock, wallMs: () => Date.now() + offMs }
  const { agent: alice, keys } = await swarm.agent('alice', { certificates, lifetimeMs: hourMs })
  const { agent: bob } = await swarm.agent('bob', { certificates, clock, lifetimeMs: 9 * hourMs })
  coreOf(bob).security.access.judge.learnCredentials(
    alice.id,
    alice.security.certificates.credentials as Credentials,
  )
  const kept = viaBroker(alice, bob, { signer: keys, clock: systemClock })
  alice.send(bob.id, 'data', utf8Encode('hello'), { receipt: 'stored' }).catch(() => {})
  const sealed = await kept
  offMs = 2 * hourMs
  assert.equal(await bob.network.relay?.take(sealed), 'mail_stranger')
  assert.equal(bob.mail.box.stats.accepted, 0)
  offMs = 0
  await eventually(() => bob.mail.box.stats.accepted === 1)
})

test('a refusal by a wrong clock ends when the clock is set back', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { alice, bob, off } = await pairWithClock(swarm)
  await eventually(() => coreOf(bob).security.access.judge.credentialsOf(alice.id) !== undefined)
  off.ms = 2 * hourMs
  assert.equal(coreOf(bob).security.access.judge.of(alice.id).isAdmitted, false)
  off.ms = 0
  assert.equal(coreOf(bob).security.access.judge.of(alice.id).isAdmitted, true)
})

test('a certificate that is not valid yet is not taken for a missing one', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { alice, bob, off } = await pairWithClock(swarm)
  await eventually(() => coreOf(bob).security.access.judge.credentialsOf(alice.id) !== undefined)
  off.ms = -2 * hourMs
  const refused = { isAdmitted: false, step: 'certificate', reason: 'certificate_not_yet_valid' }
  assert.deepEqual(coreOf(bob).security.access.judge.of(alice.id), refused)
})

test('a required certificate is not forgotten when its agent is trusted under a fast clock', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { alice, bob, off } = await pairWithClock(swarm)
  await eventually(() => coreOf(bob).security.access.judge.credentialsOf(alice.id) !== undefined)
  off.ms = 2 * hourMs
  await bob.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: 0 })
  const lapsed = { isAdmitted: false, step: 'certificate', reason: 'certificate_expired' }
  assert.deepEqual(coreOf(bob).security.access.judge.of(alice.id), lapsed)
})

test('notes that have arrived outlast a lapse of the certificate of their author, in order', {
  tags: ['slow'],
}, async () => {
  await using swarm = await CertifiedSwarm.open()
  const { alice, bob, off } = await pairWithClock(swarm)
  const group = await alice.groups.create('team')
  const invited = group.invite(bob.id)
  await eventually(async () => (await bob.groups.invitations()).length === 1)
  const joined = await bob.groups.join('team')
  await invited
  // The clock jumps between the arrival of the mail and its handler.
  const { judge } = coreOf(bob).security.access
  const [of, gateOf] = [judge.of.bind(judge), judge.gateOf.bind(judge)]
  let isLapsed = true
  const lapsing =
    <Value>(ask: (agent: AgentId) => Value) =>
    (agent: AgentId) => {
      off.ms = isLapsed ? 2 * hourMs : 0
      const answer = ask(agent)
      off.ms = 0
      return answer
    }
  Object.assign(judge, { of: lapsing(of), gateOf: lapsing(gateOf) })
  await group.send('data', utf8Encode('all quiet'))
  await eventually(() => bob.security.log.recent().some(({ kind }) => kind === 'author-refused'))
  isLapsed = false
  await group.send('data', utf8Encode('still quiet'))
  const heard: (string | undefined)[] = []
  void (async () => {
    for await (const { payload } of joined.messages()) heard.push(utf8Decode(payload as Uint8Array))
  })().catch(() => {})
  await eventually(() => heard.includes('still quiet'))
  assert.deepEqual(heard, ['all quiet', 'still quiet'])
})

test('a machine gets no new letter while its certificate has lapsed', {
  tags: ['slow'],
}, async () => {
  await using swarm = await CertifiedSwarm.open()
  const { alice, bob, off } = await pairWithClock(swarm)
  await using _reader = await alice.assistants.join({ name: 'reader', client: 'test' })
  await using writer = await bob.assistants.join({ name: 'writer', client: 'test' })
  const write = () => writer.send({ to: `reader@${alice.id}`, text: 'Hello.' })
  await eventually(() => write().then(Boolean, () => false))
  off.ms = 2 * hourMs
  await assert.rejects(write(), /valid certificate/)
  off.ms = 0
  await write()
})

async function refused({ security: { log: securityLog } }: NodeAgent): Promise<void> {
  const isRefused = () => securityLog.recent().some(({ kind }) => kind === 'certificate-expired')
  await eventually(() => isRefused())
}
