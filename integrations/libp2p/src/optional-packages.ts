// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

import { assert } from '@myelin/base'

export interface Libp2pModules {
  readonly core: typeof import('libp2p')
  readonly autoNat: typeof import('@libp2p/autonat-v2')
  readonly relay: typeof import('@libp2p/circuit-relay-v2')
  readonly keys: typeof import('@libp2p/crypto/keys')
  readonly dcutr: typeof import('@libp2p/dcutr')
  readonly gossipsub: typeof import('@libp2p/gossipsub')
  readonly identify: typeof import('@libp2p/identify')
  readonly dht: typeof import('@libp2p/kad-dht')
  readonly mdns: typeof import('@libp2p/mdns')
  readonly noise: typeof import('@libp2p/noise')
  readonly peerId: typeof import('@libp2p/peer-id')
  readonly ping: typeof import('@libp2p/ping')
  readonly tcp: typeof import('@libp2p/tcp')
  readonly utils: typeof import('@libp2p/utils')
  readonly webSockets: typeof import('@libp2p/websockets')
  readonly yamux: typeof import('@libp2p/yamux')
  readonly cid: typeof import('multiformats/cid')
  readonly digest: typeof import('multiformats/hashes/digest')
}

let modules: Libp2pModules | undefined

/** Call this before you import a module that uses `libp2pModules`. */
export async function preloadLibp2p(): Promise<void> {
  modules ??= await importLibp2p()
}

/** Stands in for static imports. A top-level `await` would rule out bundles in CommonJS. */
export function libp2pModules(): Libp2pModules {
  assert(modules !== undefined, 'preloadLibp2p has to finish before this module is imported')
  return modules
}

export async function importUpnp(): Promise<typeof import('@libp2p/upnp-nat')> {
  try {
    return await import(/* turbopackOptional: true */ '@libp2p/upnp-nat')
  } catch (error) {
    throw error
  }
}

/** It loads an add-on from its own folder, so the parameter hides it from bundlers. */
export function importQuic(
  specifier = '@chainsafe/libp2p-quic',
): Promise<typeof import('@chainsafe/libp2p-quic')> {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
}

async function importLibp2p(): Promise<Libp2pModules> {
  try {
    return {
      core: await import(/* turbopackOptional: true */ 'libp2p'),
      autoNat: await import(/* turbopackOptional: true */ '@libp2p/autonat-v2'),
      relay: await import(/* turbopackOptional: true */ '@libp2p/circuit-relay-v2'),
      keys: await import(/* turbopackOptional: true */ '@libp2p/crypto/keys'),
      dcutr: await import(/* turbopackOptional: true */ '@libp2p/dcutr'),
      gossipsub: await import(/* turbopackOptional: true */ '@libp2p/gossipsub'),
      identify: await import(/* turbopackOptional: true */ '@libp2p/identify'),
      dht: await import(/* turbopackOptional: true */ '@libp2p/kad-dht'),
      mdns: await import(/* turbopackOptional: true */ '@libp2p/mdns'),
      noise: await import(/* turbopackOptional: true */ '@libp2p/noise'),
      peerId: await import(/* turbopackOptional: true */ '@libp2p/peer-id'),
      ping: await import(/* turbopackOptional: true */ '@libp2p/ping'),
      tcp: await import(/* turbopackOptional: true */ '@libp2p/tcp'),
      utils: await import(/* turbopackOptional: true */ '@libp2p/utils'),
      webSockets: await import(/* turbopackOptional: true */ '@libp2p/websockets'),
      yamux: await import(/* turbopackOptional: true */ '@libp2p/yamux'),
      cid: await import(/* turbopackOptional: true */ 'multiformats/cid'),
      digest: await import(/* turbopackOptional: true */ 'multiformats/hashes/digest'),
    }
  } catch (error) {
    throw error
  }
}
