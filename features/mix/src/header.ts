// The header of a mix packet, which tells each agent on the way where the packet goes: Sphinx (Danezis and Goldberg,
// 2009) with a fresh key encapsulation for each agent instead of one blinded key, as in Outfox, so that it can be
// post-quantum. It has one length at every agent, and an agent does not learn where on the path it is.
//
// header = sealed key · mac(16) · routes(4 slots)
// slot   = next agent(32) · delay in ms(u32) · made in minutes(u32) · kind(1) · run(3) · sealed key · mac(16)

import { ByteWriter, concatBytes, type Random, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { mailKeyId } from '@myelin/identity'
import { hybridMixFormat, type MixFormat, mixMacBytes, mixRoutingBytes } from './format.ts'
import { authenticate, blockKeyBytes, crypt } from './wide-block.ts'

const keysContext = utf8Encode('myelin 2026 mix packet')
/** The numbers that a run can have. */
export const mixRuns: number = 2 ** 24
export const layerKeysBytes: number = 80 + blockKeyBytes
export const slotKinds = { onward: 0, here: 1, reply: 2 } as const

export interface MixHop {
  /** The public key of the agent. */
  readonly agent: Uint8Array
  /** The X-Wing key in its record. With `curveMixFormat`, an X25519 key is enough. */
  readonly sealKey: Uint8Array
  /** How long it holds the packet back. */
  readonly delayMs: number
  /** The number of its run, if it has announced one. After a restart it refuses the packet. */
  readonly run?: number | undefined
}

export interface MixPacketOptions {
  readonly random: Random
  readonly nowMs: number
  /** `hybridMixFormat` by default. */
  readonly format?: MixFormat
}

/** The keys of one agent for one packet. */
export interface LayerKeys {
  readonly mac: Uint8Array
  readonly routes: Uint8Array
  readonly payload: Uint8Array
  /** Recognises a packet that comes again. */
  readonly tag: Uint8Array
}

export interface MixHeader {
  readonly header: Uint8Array
  /** In the order of the hops. */
  readonly keys: readonly LayerKeys[]
}

interface Layer {
  readonly sealedKey: Uint8Array
  readonly keys: LayerKeys
}

/** `end` is what the last hop finds in its slot. Returns undefined if a key is unusable. */
export function createHeader(
  hops: readonly MixHop[],
  end: 'here' | 'reply',
  { random, nowMs, format = hybridMixFormat }: MixPacketOptions,
): MixHeader | undefined {
  const { slotBytes, routesBytes } = format
  const sealed = hops.map(({ sealKey }) => sealFor(sealKey, format, random))
  if (sealed.includes(undefined)) return undefined
  const layers = sealed as readonly Layer[]
  let routes: Uint8Array = new Uint8Array(0)
  let mac: Uint8Array = new Uint8Array(0)
  for (const [i, { keys }] of [...layers.entries()].reverse()) {
    const next = layers[i + 1]
    const { delayMs, run = 0 } = hops[i] as MixHop
    const slot = new ByteWriter(slotBytes).put(hops[i + 1]?.agent ?? new Uint8Array(32))
    slot.u32(delayMs).u32(Math.floor(nowMs / 60_000))
    slot.u32(slotKinds[next === undefined ? end : 'onward'] * mixRuns + run)
    if (next === undefined) {
      // No other agent looks behind this slot, so chance fills it, up to what the agents before add.
      const filler = fillerOf(layers.slice(0, i), format)
      const rest = random.fill(new Uint8Array(routesBytes - filler.length - mixRoutingBytes))
      routes = concatBytes(crypt(keys.routes, concatBytes(slot.finish(), rest)), filler)
    } else {
      slot.put(next.sealedKey).put(mac)
      const kept = routes.subarray(0, routesBytes - slotBytes)
      routes = crypt(keys.routes, concatBytes(slot.finish(), kept))
    }
    mac = macOf(keys, routes)
  }
  const header = concatBytes(layers[0]?.sealedKey ?? new Uint8Array(0), mac, routes)
  return { header, keys: layers.map(({ keys }) => keys) }
}

export function keysOf(secret: Uint8Array): LayerKeys {
  return layerKeysIn(deriveKeys(secret, new Uint8Array(layerKeysBytes)))
}

/** Writes the keys for a secret to `zeros`, and returns that. */
export function deriveKeys(secret: Uint8Array, zeros: Uint8Array): Uint8Array {
  return crypt(sha256(keysContext, secret), zeros)
}

export function layerKeysIn(derived: Uint8Array): LayerKeys {
  return {
    mac: derived.subarray(0, 32),
    routes: derived.subarray(32, 64),
    tag: derived.subarray(64, 80),
    payload: derived.subarray(80),
  }
}

export function macOf({ mac }: LayerKeys, routes: Uint8Array): Uint8Array {
  return authenticate(mac, routes).slice(0, mixMacBytes)
}

function sealFor(
  sealKey: Uint8Array,
  { encapsulate }: MixFormat,
  random: Random,
): Layer | undefined {
  const sealed = encapsulate(sealKey, random)
  if (sealed === undefined) return undefined
  const sealedKey = concatBytes(mailKeyId(sealKey), sealed.ciphertext)
  return { sealedKey, keys: keysOf(sealed.sharedSecret) }
}

/** What the agents before the last one append when they open their layers. */
function fillerOf(layers: readonly Layer[], { slotBytes, routesBytes }: MixFormat): Uint8Array {
  let filler: Uint8Array = new Uint8Array(0)
  for (const { keys } of layers) {
    const before = new Uint8Array(routesBytes - filler.length)
    const opened = crypt(keys.routes, concatBytes(before, filler, new Uint8Array(slotBytes)))
    filler = opened.subarray(before.length)
  }
  return filler
}
