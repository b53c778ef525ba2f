// What the handshake knows of post-quantum authentication. Web pages lack the rest (post-quantum/).

/** Stands among the compressions of a hello, where a peer that does not know it passes over it. */
export const proofOffer = 0x40

export interface SealedFinish {
  readonly bytes: Uint8Array
  /** What was encapsulated for the responder. */
  readonly secret: Uint8Array
}

/** The ML-KEM key of this agent, signed by its ML-DSA key. */
export interface OwnBinding {
  readonly encoded: Uint8Array
  /** The SHA-256 of the ML-DSA key's SubjectPublicKeyInfo, in hexadecimal. */
  readonly fingerprint: string
  readonly expiresMs: number
  decapsulate(ciphertext: Uint8Array): Uint8Array | undefined
  openFinish(bytes: Uint8Array, acceptHash: Uint8Array): SealedFinish | undefined
}

/** What is left to prove after the Noise messages. */
export interface Unproved {
  /** The peer's binding; empty if it has none. */
  readonly shown: Uint8Array
  readonly own: OwnBinding | undefined
  /** The handshake hash after the accept. */
  readonly acceptHash: Uint8Array
  /** What the responder has decapsulated. */
  readonly secret?: Uint8Array | undefined
}

export function unprovedOf(parts: Unproved): Unproved | undefined {
  if (parts.shown.length === 0 && parts.own === undefined) return undefined
  return { ...parts, shown: parts.shown.slice() }
}
