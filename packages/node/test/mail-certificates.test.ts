// Mail of agents whose certificates are required, at moments at which there is no good one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { type MailKeepers, sealedPath } from '@myelin/fabric'
import type { NodeAgent } from '@myelin/node'
import type { Credentials } from '@myelin/session'
import { eventually } from '@myelin/testkit'
import { addressOf, CertifiedSwarm } from './certified-swarm.ts'

const hourMs = 3_600_000

test('mail waits for the certificate of its sender, also where the recipient has written to it', async () => {
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require' } as const
  const { agent: alice, keys } = await swarm.agent('alice', { certificates })
  const { agent: bob } = await swarm.agent('bob', { certificates })
  const letter = bob.send(alice.id, 'data', utf8Encode('hello'), { receipt: 'stored' })
  letter.catch(() => {})

  // A broker, which knows of no certificates.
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
  const parts = { signer: keys, clock: systemClock, random: systemRandom, keepers }
  using _path = alice.mailbox.addPath(
    sealedPath({ ...parts, name: 'relay', recordOf: () => bob.record() }),
  )
  alice.send(bob.id, 'data', utf8Encode('answer'), { receipt: 'stored' }).catch(() => {})
  const sealed = await kept

  assert.equal(await bob.relay?.take(sealed), 'mail_stranger')
  const shown = alice.certificates.credentials as Credentials
  assert.ok(bob.access.judge.learnCredentials(alice.id, shown))
  assert.equal(await bob.relay?.take(sealed), undefined)
  const mail = await bob.inbox().next()
  assert.equal(utf8Decode(mail?.payload as Uint8Array), 'answer')
})

test('mail that comes while the certificate of its sender seems to have ended comes again', async () => {
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require' } as const
  const { agent: alice } = await swarm.agent('alice', { certificates, lifetimeMs: hourMs })
  let offMs = 0
  const clock = { ...systemClock, wallMs: () => Date.now() + offMs }
  const bob = await swarm.agent('bob', { certificates, clock })
  await alice.connect(addressOf(bob))
  offMs = 2 * hourMs
  const sent = alice.send(bob.agent.id, 'data', utf8Encode('hello'), { receipt: 'stored' })
  await refused(bob.agent)
  offMs = 0
  await sent
  const mail = await bob.agent.inbox().next()
  assert.equal(utf8Decode(mail?.payload as Uint8Array), 'hello')
})

async function refused({ securityLog }: NodeAgent): Promise<void> {
  const isRefused = () => securityLog.recent().some(({ kind }) => kind === 'certificate-expired')
  await eventually(() => isRefused())
}
