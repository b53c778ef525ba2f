// The Noise handshake of HTX 1.1 (§5.3), bound to the outer connection. The text does not say how its
// messages travel, so each has its length before it (u16).

import { ByteReader, ByteWriter, concatBytes, emptyBytes, type Random } from '@myelin/base'
import { HandshakeState, wipe, X25519KeyPair } from '@myelin/crypto'
import { htxHandshakeBytesMax } from '../limits.ts'
import { innerSecrets } from './inner-keys.ts'
import type { HtxProfile } from './profiles.ts'

export interface HtxHandshakeConfig {
  readonly role: 'client' | 'server'
  /** Bytes that only the two ends of the outer connection know. */
  readonly exporter: Uint8Array
  /** The key pair of the server. */
  readonly key?: X25519KeyPair | undefined
  /** The server's public key, for the client. */
  readonly serverKey?: Uint8Array | undefined
  readonly random: Random
  /** Whether ML-KEM-768 takes part, which the text requires from 2027 on. True by default. */
  readonly isHybrid?: boolean | undefined
}

export interface Agreement {
  readonly send: Uint8Array
  readonly receive: Uint8Array
  readonly transcript: Uint8Array
  /** What has arrived after the handshake. */
  readonly rest: Uint8Array
}

export class HtxHandshake implements Disposable {
  readonly #config: HtxHandshakeConfig
  readonly #profile: HtxProfile
  readonly #noise: HandshakeState
  /** A client proves nothing with its key, so it has a new one each time. */
  readonly #ownKey: X25519KeyPair | undefined
  #unread: Uint8Array = emptyBytes

  constructor(config: HtxHandshakeConfig, profile: HtxProfile) {
    const { role, exporter: prologue, key, serverKey, random, isHybrid = true } = config
    const initiator = role === 'client'
    this.#config = config
    this.#profile = profile
    this.#ownKey = key === undefined ? X25519KeyPair.generate(random) : undefined
    const exchange = isHybrid ? 'XKhfs_25519+MLKEM768' : 'XK_25519'
    this.#noise = new HandshakeState({
      protocolName: `Noise_${exchange}_ChaChaPoly_${profile.hash}`,
      prologue,
      random,
      initiator,
      s: key ?? this.#ownKey,
      rs: initiator ? serverKey : undefined,
    })
  }

  /** Takes what has arrived, which may be nothing, and calls `write` with each own message. */
  step(bytes: Uint8Array, write: (bytes: Uint8Array) => void): Agreement | 'failed' | undefined {
    const noise = this.#noise
    this.#unread = concatBytes(this.#unread, bytes)
    while (!noise.isComplete) {
      if (noise.isMyTurn) {
        const message = noise.writeMessage(emptyBytes)
        write(new ByteWriter(message.length + 2).bytes16(message).finish())
        continue
      }
      if (new ByteReader(this.#unread).u16() > htxHandshakeBytesMax) return 'failed'
      const reader = new ByteReader(this.#unread)
      const message = reader.bytes16()
      if (!reader.isValid) return undefined
      this.#unread = reader.rest()
      if (!noise.readMessage(message).ok) return 'failed'
    }
    return this.#agree()
  }

  [Symbol.dispose](): void {
    this.#noise[Symbol.dispose]()
    this.#ownKey?.[Symbol.dispose]()
  }

  #agree(): Agreement {
    const isClient = this.#config.role === 'client'
    const transcript = this.#noise.handshakeHash
    const ciphers = this.#noise.split()
    using own = ciphers.send
    using other = ciphers.receive
    const keys = (isClient ? [own, other] : [other, own]).map((cipher) => cipher.exportKey())
    const noise = concatBytes(...keys)
    const mixed = this.#profile.usesNoiseKeys ? noise : undefined
    const { client, server } = innerSecrets(this.#config.exporter, mixed)
    for (const secret of [noise, ...keys]) wipe(secret)
    const [send, receive] = isClient ? [client, server] : [server, client]
    return { send, receive, transcript, rest: this.#unread }
  }
}
