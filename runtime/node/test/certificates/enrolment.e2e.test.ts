// The whole life of a certificate over real sockets: an authority, agents that enrol with a token and know nothing else of
// each other, and a revocation that reaches everybody by itself.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { withDeadline } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { nextEnd } from '@myelin/fixtures/certificates/certified-swarm'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { encodePem } from '@myelin/identity/x509'
import { createAgent, type NodeAgent } from '@myelin/node'
import { patientMs, verifies } from '@myelin/testkit'

verifies('R176', 'R180', 'R184')

const host = '127.0.0.1'
const hello = new TextEncoder().encode('hello')
const running = await runningAuthority()
const { authority } = running
after(() => running[Symbol.asyncDispose]())

async function enrolled(name: string, revocation: 'soft' | 'hard' = 'soft'): Promise<NodeAgent> {
  const agent = await createAgent({
    name,
    listen: [`/ip4/${host}/tcp/0`],
    certificates: { admission: 'require', revocation },
  })
  await agent.security.certificates.enrol(await running.token(name))
  return agent
}

test('agents that enrolled at one authority talk, until it revokes one of them', async () => {
  await using alice = await enrolled('alice')
  await using bob = await enrolled('bob')
  await using carol = await enrolled('carol')
  alice.handle('echo', ({ payload }) => payload)
  const address = alice.addresses[0] as string
  assert.deepEqual((await bob.request(address, 'echo', hello)).payload, hello)
  await carol.connect(address)

  const [atBob, atCarol] = [nextEnd(bob), nextEnd(carol)]
  const [certificate] = authority.certificates(10).filter(({ subject }) => subject.includes('bob'))
  await authority.revoke(certificate?.serialNumber as Uint8Array, 'keyCompromise')
  // Nobody told alice: she asks the authority, which holds the question until there is news.
  // Without news she would ask again after 55 s, so the limit stays below that on any machine.
  const timeoutMs = Math.min(patientMs(5_000), 45_000)
  const end = withDeadline(atBob, { clock: systemClock, timeoutMs, what: 'the revocation' })
  assert.equal(await end, 'SESSION_CERTIFICATE_REVOKED')
  await assert.rejects(bob.connect(address), { code: 'SESSION_CERTIFICATE_REVOKED' })
  assert.equal(await Promise.race([atCarol, 'still there']), 'still there')
  assert.deepEqual((await carol.request(address, 'echo', hello)).payload, hello)
})

test('where revocation must be known, nobody gets in before it is', async () => {
  await using dave = await enrolled('dave', 'hard')
  await using erin = await enrolled('erin', 'hard')
  const address = dave.addresses[0] as string
  // Each has the lists of both authorities when its own chain holds before itself.
  await Promise.all([dave, erin].map(knowsLists))
  await erin.connect(address)
  assert.ok(dave.security.certificates.credentials?.ocsp !== undefined, 'its own status is stapled')
  const offline = await createAgent({
    certificates: { admission: 'require', revocation: 'hard', anchors: roots() },
  })
  await assert.rejects(offline.connect(address), { code: 'SESSION_CERTIFICATE' })
  assert.ok(offline.security.log.recent().some(({ reason }) => reason === 'revocation_unknown'))
  await offline.close()
})

function knowsLists({ security: { certificates } }: NodeAgent): Promise<void> {
  const { verifier, credentials } = certificates
  const holds = () => verifier?.verify(credentials?.chain ?? []).ok === true
  return new Promise((resolve) => {
    const watch = verifier?.watch(() => {
      if (!holds()) return
      watch?.[Symbol.dispose]()
      resolve()
    })
    if (holds()) resolve()
  })
}

function roots(): string {
  const [root] = authority.issuers.all()
  return encodePem('CERTIFICATE', root?.certificate.encoded as Uint8Array)
}
