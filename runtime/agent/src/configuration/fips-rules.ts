// What FIPS mode changes in a configuration: its defaults, and the table of the settings that it
// refuses. features/feature-list.ts names the features that work in it.

import type { Relation } from '@myelin/feature'
import type { Configuration } from './config-settings.ts'

/** What takes the place of a default in FIPS mode. A list names all that is allowed. */
export const fipsDefaults = {
  'session.ciphers': ['aes-256-gcm'],
  'tls.suites': ['TLS_AES_256_GCM_SHA384', 'TLS_AES_128_GCM_SHA256', 'ECDHE-RSA-AES256-GCM-SHA384'],
  'onion.isOn': false,
  'mix.isOn': false,
} as const

const isWithin = (path: 'session.ciphers' | 'tls.suites', values: readonly string[]) =>
  values.every((value) => fipsDefaults[path].some((allowed) => allowed === value))
const hasQuic = (address: string) => /\/quic(?:-v1)?(?:\/|$)/.test(address)

const refused: Readonly<Record<string, readonly [what: string, (c: Configuration) => unknown]>> = {
  'session.ciphers': [
    'a suite with ChaCha20, BLAKE3 or your own cipher',
    (c) => !isWithin('session.ciphers', c.session.ciphers),
  ],
  'session.encryptMemory': ['the suite without encryption', (c) => !c.session.encryptMemory],
  'tls.suites': ['TLS with ChaCha20', (c) => !isWithin('tls.suites', c.tls.suites)],
  listen: ['QUIC', (c) => c.listen.some(hasQuic)],
  peers: ['QUIC', (c) => c.peers.some(hasQuic)],
  'keys.provider': ['keys outside of files', (c) => c.keys.provider !== 'file'],
  'keys.postQuantum': ['post-quantum authentication', (c) => c.keys.postQuantum !== 'off'],
  'session.postQuantumPeers': [
    'post-quantum authentication',
    (c) => c.session.postQuantumPeers !== 'pin',
  ],
  'relay.isOn': ['relays', (c) => c.relay.isOn],
  'relay.use': ['relays', (c) => c.relay.use.length > 0],
  'relay.engine': ['relays', (c) => c.relay.engine],
  'nnp.listen': ['the neural network protocol', (c) => c.nnp.listen.length > 0],
  'libp2p.isOn': ['libp2p', (c) => c.libp2p.isOn],
  'http.port': ['the feature "assistants"', (c) => c.http.port !== 0],
  'dtn.isOn': ['the feature "bundles"', (c) => c.dtn.isOn],
  'dtn.listen': ['the feature "bundles"', (c) => c.dtn.listen.length > 0],
  'dtn.neighbours': ['the feature "bundles"', (c) => c.dtn.neighbours.length > 0],
  'bitchat.radios': ['the feature "bundles"', (c) => c.bitchat.radios.length > 0],
  'onion.isOn': ['the feature "onion"', (c) => c.onion.isOn],
  'onion.hide': ['the feature "onion"', (c) => c.onion.hide.length > 0],
  'mix.isOn': ['the feature "mix"', (c) => c.mix.isOn],
  'htx.site': ['the feature "htx"', (c) => c.htx.site],
  'htx.name': ['the feature "htx"', (c) => c.htx.name],
  'htx.acme': ['the feature "htx"', (c) => c.htx.acme],
  'htx.templateFile': ['the feature "htx"', (c) => c.htx.templateFile],
  'jobs.at': ['queues in a broker', (c) => c.jobs.at],
}

export const fipsRelations: readonly Relation<Configuration>[] = Object.entries(refused).map(
  ([path, [what, isAsked]]) => ({
    paths: [path],
    holds: (configuration) => !configuration.crypto?.isFips || !isAsked(configuration),
    problem: `asks for ${what}, which FIPS mode does not have`,
    expected: 'a value that docs/guides/access/fips.md allows',
  }),
)

/** What is off in FIPS mode apart from features, for people. */
export const fipsRefusedParts: readonly string[] = [
  ...new Set(Object.values(refused).map(([what]) => what)),
].filter((what) => !what.startsWith('the feature'))
