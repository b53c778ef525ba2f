// The suites that `myelin conformance` knows, by name. Each is loaded when it runs.

import type { AsyncSuite, Suite } from './suite.ts'

export const suites: ReadonlyMap<string, () => Promise<Suite | AsyncSuite>> = new Map<
  string,
  () => Promise<Suite | AsyncSuite>
>([
  ['wycheproof', async () => (await import('./wycheproof/wycheproof.ts')).wycheproof],
  ['noise', async () => (await import('./noise.ts')).noise],
  ['blake3', async () => (await import('./blake3.ts')).blake3],
  ['bbs', async () => (await import('./bbs.ts')).bbs],
  ['cctv', async () => (await import('./cctv.ts')).cctv],
  ['msgpack', async () => (await import('./msgpack.ts')).msgpackSuite],
  ['cbor', async () => (await import('./cbor.ts')).cbor],
  ['bpv7-bpsec', async () => (await import('./bpv7-bpsec.ts')).bpv7Bpsec],
  ['toml-test', async () => (await import('./toml-test.ts')).tomlTest],
  ['merkle-rfc6962', async () => (await import('./merkle-rfc6962.ts')).merkleRfc6962],
  ['mls', async () => (await import('./mls/mls.ts')).mls],
  ['raft-datadriven', async () => (await import('./raft-datadriven.ts')).raftDatadriven],
  ['jcs-rfc8785', async () => (await import('./jcs-rfc8785.ts')).jcsRfc8785],
  ['libp2p', async () => (await import('./libp2p.ts')).libp2p],
  ['x509-limbo', async () => (await import('./x509-limbo.ts')).x509Limbo],
  ['x509-nist-pkits', async () => (await import('./x509-paths.ts')).nistPkits],
  [
    'porcupine-histories',
    async () => (await import('./porcupine-histories.ts')).porcupineHistories,
  ],
  ['katzenpost-sphinx', async () => (await import('./katzenpost-sphinx.ts')).katzenpostSphinx],
  ['ecvrf-rfc9381', async () => (await import('./ecvrf-rfc9381.ts')).ecvrfRfc9381],
  ['bolt04-onion', async () => (await import('./bolt04-onion.ts')).bolt04Onion],
  ['ja4', async () => (await import('./tls/ja4.ts')).ja4],
  ['tls13-rfc8448', async () => (await import('./tls/tls13-rfc8448.ts')).tls13Rfc8448],
  ['vdaf', async () => (await import('./vdaf.ts')).vdaf],
  ['vdaf-gpu', async () => (await import('./vdaf-gpu.ts')).vdafGpu],
  ['x509-bsi', async () => (await import('./x509-paths.ts')).bsi],
])
