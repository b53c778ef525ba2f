// The authority is away when an agent's certificate is revoked, and comes back. The others learn of it by themselves, and
// new agents enrol again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AuthorityServer, CertificateAuthority } from '@myelin/authority'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { network, nextEnd } from '@myelin/fixtures/certificates/certified-swarm'
import { europeSettings, rootSettings } from '@myelin/fixtures/certificates/test-authority'
import { fileKeys } from '@myelin/identity'
import { networkUri } from '@myelin/identity/x509'
import { createAgent, type NodeAgent } from '@myelin/node'
import { freePort } from '@myelin/testkit'

const host = '127.0.0.1'

test('what an authority revoked while it was away holds as soon as it is back', async () => {
  const [http, https] = [await freePort(), await freePort()]
  await using keys = fileKeys({
    store: memoryStore(),
    passphrase: undefined,
    random: systemRandom,
  })
  using authority = await CertificateAuthority.open({
    path: ':memory:',
    keys,
    network,
    url: `http://${host}:${http}`,
  })
  await authority.createIssuer('root', rootSettings())
  await authority.createIssuer('europe', europeSettings({ capabilities: 0xff }))
  const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }] as const
  const serve = () =>
    AuthorityServer.start({
      authority,
      http: { host, port: http },
      https: { host, port: https, names },
    })
  const enrol = async (name: string): Promise<NodeAgent> => {
    const certificates = { admission: 'require', revocation: 'soft' } as const
    const agent = await createAgent({ name, listen: [`/ip4/${host}/tcp/0`], certificates })
    const altNames = [{ kind: 'uri', value: networkUri(network) }] as const
    const subject = { commonName: name }
    const token = await authority.tokens.create({
      grant: { profile: 'agent', subject, altNames, capabilities: 0xff },
      url: `https://${host}:${https}`,
    })
    assert.ok(token.ok)
    await agent.security.certificates.enrol(token.value.text)
    return agent
  }

  const before = await serve()
  await using alice = await enrol('alice')
  await using bob = await enrol('bob')
  await bob.connect(alice.addresses[0] ?? '')
  const ended = nextEnd(bob)
  await before[Symbol.asyncDispose]()
  const [certificate] = authority.certificates(10).filter(({ subject }) => subject.includes('bob'))
  await authority.revoke(certificate?.serialNumber ?? assert.fail(), 'keyCompromise')
  await using _ = await serve()
  assert.equal(await ended, 'SESSION_CERTIFICATE_REVOKED')
  await using carol = await enrol('carol')
  await carol.connect(alice.addresses[0] ?? '')
})
