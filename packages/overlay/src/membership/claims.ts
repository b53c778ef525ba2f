// Claims: what members say about themselves and each other. They are signed, so any member may pass
// them on. The same claim arrives from several neighbours, and its signature is verified once.

import { RecentMap, type Result } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type Accusation, type AccusationFault, openAccusation } from './accusation.ts'
import { claimsRememberedMax } from './limits.ts'
import { openPresence, type Presence, type PresenceFault } from './presence.ts'

export type Claim = Presence | Accusation
/** Why a claim is not valid. */
export type ClaimFault = PresenceFault | AccusationFault

export type Verify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean

export function isAccusation(claim: Claim): claim is Accusation {
  return 'accused' in claim
}

/** Decodes claims and remembers the verified ones. */
export class ClaimBook {
  readonly #verify: Verify
  /** By the bytes of the claim. */
  readonly #genuine: RecentMap<string, Result<Claim, ClaimFault>>

  constructor({ verify = verifyEd25519, rememberedMax = claimsRememberedMax } = {}) {
    this.#verify = verify
    this.#genuine = new RecentMap(rememberedMax)
  }

  open(bytes: Uint8Array, isOfAccusation: boolean): Result<Claim, ClaimFault> {
    const { buffer, byteOffset, byteLength } = bytes
    const key = Buffer.from(buffer, byteOffset, byteLength).toString('latin1')
    const known = this.#genuine.peek(key)
    if (known !== undefined) return known
    const opened = (isOfAccusation ? openAccusation : openPresence)(bytes, this.#verify)
    // Invalid claims are not remembered, because they could displace valid ones.
    return opened.ok ? this.#genuine.take(key, () => opened) : opened
  }
}
