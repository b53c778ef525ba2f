// An authority with a root and an intermediate, on free loopback ports.

import assert from 'node:assert/strict'
import { AuthorityServer, CertificateAuthority } from '@myelin/authority'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { fileKeys } from '@myelin/identity'
import { certificateProfiles, networkUri } from '@myelin/identity/x509'
import { freePort } from '@myelin/testkit'
import { network } from './certified-swarm.ts'

const host = '127.0.0.1'

export async function runningAuthority() {
  // The address stands in every certificate, so it must be known before the first one.
  const port = await freePort()
  const keys = fileKeys({ store: memoryStore(), passphrase: undefined, random: systemRandom })
  const authority = await CertificateAuthority.open({
    path: ':memory:',
    keys,
    network,
    url: `http://${host}:${port}`,
  })
  const common = { algorithm: 'ecdsa-p256', capabilities: 0xff, policy: {} } as const
  const { root, intermediate } = certificateProfiles
  await authority.createIssuer('root', {
    ...common,
    profile: 'root',
    subject: { commonName: 'Example Root' },
    lifetimeMs: root.lifetimeMs,
  })
  await authority.createIssuer('europe', {
    ...common,
    profile: 'intermediate',
    parent: 'root',
    subject: { commonName: 'Example Europe' },
    lifetimeMs: intermediate.lifetimeMs,
  })
  const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }] as const
  const server = await AuthorityServer.start({
    authority,
    http: { host, port },
    https: { host, port: 0, names },
  })
  return {
    authority,
    server,
    async token(name: string) {
      const token = await authority.tokens.create({
        grant: {
          profile: 'agent',
          subject: { commonName: name },
          altNames: [{ kind: 'uri', value: networkUri(network) }],
          capabilities: 0xff,
        },
        url: `https://${host}:${server.ports[1]}`,
      })
      assert(token.ok)
      return token.value.text
    },
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]()
      authority[Symbol.dispose]()
    },
  }
}
