// The key exchange of a TLS client: it offers public keys for some groups, and can make one for another
// group if the server asks for it (RFC 8446 §4.2.8, draft-ietf-tls-ecdhe-mlkem).

import { createECDH, type ECDH } from 'node:crypto'
import { concatBytes, type Random } from '@myelin/base'
import { MlKem768KeyPair, mlKem768CiphertextBytes, wipe, X25519KeyPair } from '@myelin/crypto'

interface KeyShare extends Disposable {
  readonly publicKey: Uint8Array
  /** Returns undefined if the server's share is not valid. */
  agree(peer: Uint8Array): Uint8Array | undefined
}

const groups: ReadonlyMap<number, (random: Random) => KeyShare> = new Map([
  [0x11ec, hybrid],
  [0x001d, (random: Random) => X25519KeyPair.generate(random)],
  [0x0017, () => curve('prime256v1')],
  [0x0018, () => curve('secp384r1')],
])

export class KeyShares implements Disposable {
  readonly #random: Random
  readonly #offered = new Map<number, KeyShare>()

  constructor(random: Random) {
    this.#random = random
  }

  static supports(group: number): boolean {
    return groups.has(group)
  }

  isOffered(group: number): boolean {
    return this.#offered.has(group)
  }

  offer(group: number): Uint8Array {
    const known = this.#offered.get(group)
    if (known !== undefined) return known.publicKey
    const create = groups.get(group)
    if (create === undefined) throw new TypeError(`there is no group ${group.toString(16)}`)
    const share = create(this.#random)
    this.#offered.set(group, share)
    return share.publicKey
  }

  /** Returns the shared secret, which the caller wipes. */
  agree(group: number, peer: Uint8Array): Uint8Array | undefined {
    return this.#offered.get(group)?.agree(peer)
  }

  [Symbol.dispose](): void {
    for (const share of this.#offered.values()) share[Symbol.dispose]()
    this.#offered.clear()
  }
}

function hybrid(random: Random): KeyShare {
  const kem = MlKem768KeyPair.generate(random)
  const pair = X25519KeyPair.generate(random)
  return {
    publicKey: concatBytes(kem.publicKey, pair.publicKey),
    agree: (peer) => {
      const first = kem.decapsulate(peer.subarray(0, mlKem768CiphertextBytes))
      const second = pair.agree(peer.subarray(mlKem768CiphertextBytes))
      if (first === undefined || second === undefined) return undefined
      const both = concatBytes(first, second)
      wipe(first)
      wipe(second)
      return both
    },
    [Symbol.dispose]: () => {
      kem[Symbol.dispose]()
      pair[Symbol.dispose]()
    },
  }
}

/** The secret is the x-coordinate of the shared point (§7.4.2). OpenSSL checks the point. */
function curve(name: string): KeyShare {
  let ecdh: ECDH | undefined = createECDH(name)
  const publicKey = new Uint8Array(ecdh.generateKeys())
  return {
    publicKey,
    agree: (peer) => {
      if (peer.length !== publicKey.length) return undefined
      try {
        return ecdh?.computeSecret(peer)
      } catch {
        return undefined
      }
    },
    [Symbol.dispose]: () => {
      ecdh = undefined
    },
  }
}
