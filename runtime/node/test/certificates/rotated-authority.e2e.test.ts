// Revocation between agents whose certificates come from two generations of one issuer.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AuthorityServer } from '@myelin/authority'
import { systemClock } from '@myelin/base/system'
import {
  type AgentOptions,
  addressOf,
  CertifiedSwarm,
} from '@myelin/fixtures/certificates/certified-swarm'
import { eventually, freePort } from '@myelin/testkit'

const host = '127.0.0.1'

/** The first issuer is near the end of its life, and is replaced between the two agents. */
async function twoGenerations(options: AgentOptions, url?: string) {
  let ageMs = 1600 * 86_400_000
  const swarm = await CertifiedSwarm.open({ ...systemClock, wallMs: () => Date.now() - ageMs }, url)
  ageMs = 0
  const old = await swarm.agent('old', options)
  await swarm.authority.maintain()
  const young = await swarm.agent('young', options)
  assert.notDeepEqual(old.issued.chain[1], young.issued.chain[1])
  return { swarm, old, young, [Symbol.asyncDispose]: () => swarm[Symbol.asyncDispose]() }
}

for (const revocation of ['soft', 'hard'] as const)
  for (const [loser, judge] of [
    ['old', 'young'],
    ['young', 'old'],
  ] as const)
    test(`the ${judge} generation learns of a revocation in the ${loser} one (${revocation})`, async () => {
      const port = await freePort()
      const certificates = { admission: 'require', revocation } as const
      await using both = await twoGenerations({ certificates }, `http://${host}:${port}`)
      const { authority } = both.swarm
      await using _server = await AuthorityServer.start({ authority, http: { host, port } })
      const connect = () =>
        both[loser].agent.connect(addressOf(both[judge])).then(
          () => 'connected',
          ({ code }) => code,
        )
      await eventually(async () => (await connect()) === 'connected')
      await both.swarm.revoke(both[loser])
      await eventually(async () => (await connect()) === 'SESSION_CERTIFICATE_REVOKED')
    })

test('the list of the next generation does not vouch for a certificate of the first', async () => {
  await using both = await twoGenerations({ certificates: { revocation: 'hard' } })
  const { swarm, old, young } = both
  await swarm.revoke(old)
  const { verifier } = young.agent.security.certificates
  for (const label of ['root-1', 'europe-2'])
    verifier?.updateCrl(swarm.authority.lists.newest(label)?.encoded as Uint8Array)
  assert.ok(verifier?.verify(young.issued.chain).ok)
  const result = verifier?.verify([...old.issued.chain, ...young.issued.chain.slice(1)])
  assert.deepEqual(result, { ok: false, fault: 'revocation_unknown' })
})
