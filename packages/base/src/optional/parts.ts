// The optional parts of Myelin, with their packages and the versions that work. The manifest names
// no versions, because npm would refuse a project that has others, even for a part that is not used.

/** A name that `myelin install` takes. */
export type PartName =
  | 'a2a'
  | 'ai-sdk'
  | 'attestation'
  | 'cedar'
  | 'credentials'
  | 'documents'
  | 'gpu'
  | 'inference'
  | 'libp2p'
  | 'mqtt'
  | 'nats'
  | 'parquet'
  | 'quic'
  | 'redis'
  | 'scores'
  | 'traces'
  | 'upnp'

/** For each package, an exact version or a range as in npm. */
export const optionalParts: Readonly<Record<PartName, Readonly<Record<string, string>>>> = {
  a2a: { '@a2a-js/sdk': '^1.3.0' },
  'ai-sdk': { ai: '^7.1.30' },
  attestation: { '@phala/dcap-qvl': '^0.7.4' },
  cedar: { '@cedar-policy/cedar-wasm': '^4.16.0' },
  credentials: { '@digitalbazaar/bbs-signatures': '^3.0.0' },
  documents: { yjs: '^13.6.33' },
  gpu: { webgpu: '^0.6.2' },
  inference: { 'node-seal': '^7.0.0' },
  libp2p: {
    '@libp2p/autonat-v2': '^2.0.15',
    '@libp2p/circuit-relay-v2': '^4.2.22',
    '@libp2p/crypto': '^5.2.2',
    '@libp2p/dcutr': '^3.0.37',
    '@libp2p/gossipsub': '^17.2.9',
    '@libp2p/identify': '^4.1.23',
    '@libp2p/interface': '^3.5.0',
    '@libp2p/interface-internal': '^3.3.1',
    '@libp2p/kad-dht': '^16.5.0',
    '@libp2p/mdns': '^12.0.44',
    '@libp2p/noise': '^17.0.17',
    '@libp2p/peer-id': '^6.0.20',
    '@libp2p/ping': '^3.1.22',
    '@libp2p/tcp': '^11.0.37',
    '@libp2p/utils': '^7.4.9',
    '@libp2p/websockets': '^10.1.31',
    '@libp2p/yamux': '^8.0.16',
    libp2p: '^3.6.2',
    multiformats: '^14.0.8',
  },
  mqtt: { mqtt: '^5.18.1' },
  nats: { '@nats-io/transport-node': '^3.5.0' },
  parquet: { hyparquet: '^1.35.6' },
  quic: { '@chainsafe/libp2p-quic': '^2.1.1' },
  redis: { '@redis/client': '^6.4.0' },
  // The verification key of the scores holds for one version.
  scores: { o1js: '3.1.0' },
  traces: {
    '@opentelemetry/api': '^1.10.0',
    '@opentelemetry/exporter-trace-otlp-http': '^0.303.0',
    '@opentelemetry/resources': '^3.2.0',
    '@opentelemetry/sdk-trace': '^3.2.0',
  },
  upnp: { '@libp2p/upnp-nat': '^4.0.37' },
}

/** The packages of `traces` beside an SDK of OpenTelemetry 2, which has no version of the API in common with 3. */
export const tracesBesideVersion2: Readonly<Record<string, string>> = {
  '@opentelemetry/api': '>=1.3.0 <1.10.0',
  '@opentelemetry/exporter-trace-otlp-http': '>=0.200.0 <0.300.0',
  '@opentelemetry/resources': '^2.0.0',
  '@opentelemetry/sdk-trace': '^2.9.0',
}
