// The two formats of mix packets. They differ in how the sender shares a secret with each agent.

import { concatBytes, type Random } from '@myelin/base'
import {
  encapsulateXWing,
  X25519KeyPair,
  type XWingOpener,
  xWingCiphertextBytes,
} from '@myelin/crypto'
import { mailKeyIdBytes } from '@myelin/identity'
import { mixHopsMax, mixPayloadBytes } from './limits.ts'

const curveBytes = 32
export const curveSecretBytes: number = 3 * curveBytes
const curvePacketBytes = 2048
export const mixMacBytes = 16
/** The part of a slot that says where the packet goes. */
export const mixRoutingBytes = 44
/** Zeros at the beginning of a payload, which show that it was not changed. */
export const mixProofBytes = 16

type Encapsulate = (
  publicKey: Uint8Array,
  random: Random,
) => { readonly ciphertext: Uint8Array; readonly sharedSecret: Uint8Array } | undefined

export interface MixFormat {
  /** The id of a key, and a ciphertext for it. */
  readonly sealedKeyBytes: number
  /** What a packet has for each agent. */
  readonly slotBytes: number
  readonly routesBytes: number
  readonly payloadBytes: number
  readonly packetBytes: number
  /** Data in one packet. */
  readonly dataBytes: number
  readonly encapsulate: Encapsulate
}

/** The private key of an agent. */
export interface MixKeyPair {
  /** Returns a secret that the caller wipes; undefined if the ciphertext is not acceptable. */
  decapsulate(ciphertext: Uint8Array): Uint8Array | undefined
}

/** What Myelin's agents use: X25519 and ML-KEM-768 together. */
export const hybridMixFormat: MixFormat = formatOf(
  xWingCiphertextBytes,
  () => mixPayloadBytes,
  encapsulateXWing,
)

/**
 * X25519 alone, in packets of 2048 bytes. With a quantum computer, one could follow them later. Of an X-Wing key, it
 * uses the X25519 key at the end.
 */
export const curveMixFormat: MixFormat = formatOf(
  curveBytes,
  (headerBytes) => curvePacketBytes - headerBytes,
  (sealKey, random) => {
    const publicKey = sealKey.subarray(-curveBytes)
    using ephemeral = X25519KeyPair.generate(random)
    const shared = ephemeral.agree(publicKey)
    const { publicKey: ciphertext } = ephemeral
    return shared && { ciphertext, sharedSecret: concatBytes(shared, ciphertext, publicKey) }
  },
)

/** Writes the secret of `curveMixFormat` to `target`, and returns that. Undefined if the ciphertext is not acceptable. */
export function curveSecret(
  pair: XWingOpener['curve'],
  ciphertext: Uint8Array,
  target: Uint8Array,
): Uint8Array | undefined {
  const shared = pair.agree(ciphertext)
  if (shared === undefined) return undefined
  target.set(shared)
  target.set(ciphertext, curveBytes)
  target.set(pair.publicKey, 2 * curveBytes)
  shared.fill(0)
  return target
}

function formatOf(
  ciphertextBytes: number,
  payloadBytesFor: (headerBytes: number) => number,
  encapsulate: Encapsulate,
): MixFormat {
  const sealedKeyBytes = mailKeyIdBytes + ciphertextBytes
  const slotBytes = mixRoutingBytes + sealedKeyBytes + mixMacBytes
  const routesBytes = mixHopsMax * slotBytes
  const headerBytes = sealedKeyBytes + mixMacBytes + routesBytes
  const payloadBytes = payloadBytesFor(headerBytes)
  const packetBytes = headerBytes + payloadBytes
  const lengths = { sealedKeyBytes, slotBytes, routesBytes, payloadBytes, packetBytes }
  return { ...lengths, dataBytes: payloadBytes - mixProofBytes - 2, encapsulate }
}
