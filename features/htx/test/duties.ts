// HTTPS camouflage in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { advised, type Machine, type Scene, type Use } from '@myelin/fixtures/duties'
import { freePort, skipWithoutTool } from '@myelin/testkit'
import { HtxKeys } from '../src/feature/htx-keys.ts'
import { HtxTransport } from '../src/feature/htx-transport.ts'

const keysOf = async (at: Machine) => (await at.call('htx-keys', {})).keys

async function dial(address = ''): Promise<void> {
  const parts = { clock: systemClock, random: systemRandom }
  const secret = async () => systemRandom.fill(new Uint8Array(32))
  const keys = new HtxKeys({ ...parts, store: memoryStore(), secret })
  const stream = await new HtxTransport({ ...parts, keys, tls: {} }).dial(address)
  stream.destroy()
}

/** Issues a key with the word as its name, and gets in with it. */
async function work(at: Machine, name: string): Promise<void> {
  const known = (await keysOf(at)).find((key) => key.name === name)
  await dial((known ?? (await at.call('htx-issue', { name }))).addresses[0])
}

/** Adds a site with TLS, whose certificate has two days left. */
async function showShortCertificate({ ann }: Scene): Promise<() => void> {
  const [key, certificate] = [join(ann.folder, 'site.key'), join(ann.folder, 'site.pem')]
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2'.split(' ')
  const files = ['-subj', '/CN=localhost', '-keyout', key, '-out', certificate]
  execFileSync('openssl', [...request, ...files], { stdio: 'pipe' })
  ann.listen.push(`/ip4/127.0.0.1/tcp/${await freePort()}/htx`)
  Object.assign(ann.settings, { 'tls.keyFile': key, 'tls.certificateFile': certificate })
  ann.configure()
  return () => {
    ann.listen.pop()
    for (const name of ['tls.keyFile', 'tls.certificateFile']) delete ann.settings[name]
    ann.configure()
  }
}

export const uses: readonly Use[] = [
  {
    title: 'HTX',
    feature: 'htx',
    play: {
      scene: 'second pair',
      skip: skipWithoutTool('openssl'),
      prepare: async ({ all }) => {
        for (const { listen } of all) listen.push(`/ip4/127.0.0.1/tcp/${await freePort()}/ws/htx`)
      },
      work,
      read: async (at) => (await keysOf(at)).flatMap(({ name }) => name ?? []),
    },
    duties: {
      restart: { says: 'Keeps its ticket keys.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['htx', 'ticket'],
        prints: /first/,
      },
      health: {
        says: 'Shows a site certificate near its end.',
        check: 'site-certificate',
        cause: showShortCertificate,
      },
      backup: { says: 'Saves the ticket keys and the certificate of the site.' },
      restore: {
        says: 'The keys are held back until `myelin htx ticket --confirm`.',
        outcome: 'goes on',
        alone: async ({ bob }) =>
          assert.ok((await keysOf(bob)).every(({ name }) => name !== 'saved')),
        follow: ({ bob }, printed) =>
          bob.ok(...advised(printed, /myelin htx ticket --confirm all/)),
      },
      members: {
        says: 'A revoked key is refused. The own key can be rotated.',
        change: async ({ ann }) => {
          const { addresses } = await ann.call('htx-issue', { name: 'guest' })
          await ann.call('htx-revoke', { name: 'guest' })
          await assert.rejects(dial(addresses[0]), { code: 'TRANSPORT_REFUSED' })
          await ann.call('htx-rotate', { graceMs: 0 })
          await dial((await keysOf(ann)).find(({ name }) => name === undefined)?.addresses[0])
        },
      },
      removal: {
        says: "Revokes the keys that were issued for the peer, and lists the rotation of the agent's own.",
        ends: 'HTX key',
        give: ({ ann, last }) => ann.call('htx-issue', { name: last.name }),
        hasPart: async ({ ann, last }) =>
          (await keysOf(ann)).some(({ name }) => name === last.name),
      },
      end: {
        says: 'Refuses while the agent listens behind a site, and deletes the keys after that.',
        refusal: /remove the addresses with \/htx from the setting listen/,
        follow: async ({ ann }) => {
          ann.listen[0] = `${ann.listen[0]}`.replace('/ws/htx', '')
          await ann.restart()
          await ann.ok('end', 'htx', '--yes')
        },
        anew: ({ ann }) => {
          ann.listen[0] += '/ws/htx'
          return ann.restart()
        },
      },
    },
  },
]
