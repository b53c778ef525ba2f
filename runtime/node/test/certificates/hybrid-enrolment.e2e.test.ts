// Authorities that sign with ML-DSA-65 and Ed25519 together, whose keys OpenSSL cannot read:
// enrolment and renewal.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AuthorityServer, CertificateAuthority, enrol, renewEnrolled } from '@myelin/authority'
import { systemClock as clock, memoryStore, systemRandom as random } from '@myelin/base/system'
import { network } from '@myelin/fixtures/certificates/certified-swarm'
import { AgentKeys, fileKeys, type KeyAlgorithm, MemoryKey } from '@myelin/identity'
import { certificateProfiles, hasHybridKey, networkUri } from '@myelin/identity/x509'

const host = '127.0.0.1'
const hybrid = 'ml-dsa-65-ed25519'

async function serve(rootAlgorithm: KeyAlgorithm, algorithm: KeyAlgorithm, lastByte = 1) {
  const opened = new AsyncDisposableStack()
  const keys = fileKeys({ store: memoryStore(), passphrase: undefined, random })
  const authority = opened.use(await CertificateAuthority.open({ path: ':memory:', keys, network }))
  const issuerOf = (profile: 'root' | 'intermediate') => {
    const { lifetimeMs } = certificateProfiles[profile]
    return { profile, lifetimeMs, subject: { commonName: profile }, capabilities: 0xff, policy: {} }
  }
  await authority.createIssuer('root', { ...issuerOf('root'), algorithm: rootAlgorithm })
  await authority.createIssuer('europe', { ...issuerOf('intermediate'), algorithm, parent: 'root' })
  const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, lastByte) }] as const
  const https = { host, port: 0, names }
  const server = opened.use(await AuthorityServer.start({ authority, https }))
  const url = `https://${host}:${server.ports[0]}`
  const token = async (commonName: string) => {
    const altNames = [{ kind: 'uri', value: networkUri(network) }] as const
    const grant = {
      profile: 'agent',
      subject: { commonName },
      altNames,
      capabilities: 0xff,
    } as const
    const created = await authority.tokens.create({ grant, url })
    assert(created.ok)
    return created.value.text
  }
  return { server, url, token, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

const holder = () => ({
  key: MemoryKey.generate('ecdsa-p256'),
  agent: AgentKeys.generate(random),
  clock,
})

test('an agent enrols and renews at an authority with a hybrid root, issuer or both', async () => {
  const kinds = [
    [hybrid, hybrid],
    [hybrid, 'ecdsa-p256'],
    ['ed25519', hybrid],
  ] as const
  for (const [root, issuer] of kinds) {
    await using authority = await serve(root, issuer)
    const first = holder()
    const current = await enrol({ ...first, token: await authority.token('alice') })
    const key = MemoryKey.generate('ecdsa-p256')
    const renewed = await renewEnrolled({ ...first, current, currentKey: first.key, key })
    const isHybrid = [...renewed.chain, ...renewed.roots].map(hasHybridKey)
    assert.deepEqual(isHybrid, [false, issuer === hybrid, root === hybrid])
  }
})

test('a server with another name gets no token, and one of another authority no request', async () => {
  await using misnamed = await serve(hybrid, hybrid, 2)
  const distrust = { code: 'AUTHORITY_REMOTE', message: /its certificate is not trusted/ }
  await assert.rejects(enrol({ ...holder(), token: await misnamed.token('alice') }), distrust)
  assert.equal(misnamed.server.counts.get(201), undefined)

  await using own = await serve(hybrid, hybrid)
  await using other = await serve(hybrid, hybrid)
  const first = holder()
  const enrolled = await enrol({ ...first, token: await own.token('alice') })
  const renew = (changes: object) =>
    renewEnrolled({ ...first, currentKey: first.key, current: { ...enrolled, ...changes } })
  await assert.rejects(renew({ url: other.url }), distrust)
  const { roots } = await enrol({ ...holder(), token: await other.token('bob') })
  await assert.rejects(renew({ url: other.url, roots }), /client_certificate/)
})
