// The optional parts of Myelin, with their packages. The manifest has the versions.

import { libp2pPackages } from '@myelin/libp2p'
import { isBundled } from '../own-version.ts'

export const quicPackage = '@chainsafe/libp2p-quic'

export const optionalParts = {
  a2a: ['@a2a-js/sdk'],
  attestation: ['@phala/dcap-qvl'],
  cedar: ['@cedar-policy/cedar-wasm'],
  credentials: ['@digitalbazaar/bbs-signatures'],
  gpu: ['webgpu'],
  inference: ['node-seal'],
  libp2p: libp2pPackages.map((written) => written.slice(0, written.lastIndexOf('@'))),
  mqtt: ['mqtt'],
  nats: ['@nats-io/transport-node', '@nats-io/jetstream'],
  parquet: ['hyparquet'],
  quic: [quicPackage],
  redis: ['@redis/client'],
  scores: ['o1js'],
  traces: ['api', 'resources', 'sdk-trace', 'exporter-trace-otlp-http'].map(
    (name) => `@opentelemetry/${name}`,
  ),
  upnp: ['@libp2p/upnp-nat'],
} as const satisfies Readonly<Record<string, readonly string[]>>

export type PartName = keyof typeof optionalParts

/** Whether Myelin can load the package. */
export function isInstalled(name: string): boolean {
  if (isBundled(name)) return true
  try {
    import.meta.resolve(name)
    return true
  } catch {
    return false
  }
}
