// The keys of one agent: the Ed25519 key that is its identity, and the X25519 static key for
// handshakes. They are separate so that the first can stay in a hardware module and the second can
// be replaced. In FIPS mode the static key is a `P256StaticKey`.

import type { Random } from '@myelin/base'
import {
  decodeSpki,
  Ed25519KeyPair,
  isFipsMode,
  P256StaticKey,
  X25519KeyPair,
} from '@myelin/crypto'
import { type AgentId, agentIdOf } from './agent-id.ts'
import { IdentityError } from './errors.ts'
import type { SigningKey } from './keys/signing-key.ts'

/** What sessions need of an agent. They never use its identity key. */
export interface AgentIdentity {
  readonly agent: AgentId
  /** The Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array
  /** The X25519 key for handshakes. The agent's peer record confirms it. */
  readonly staticKey: X25519KeyPair
}

/** Signs as an agent. The key may be in memory, in a file or in a hardware module. */
export interface AgentSigner {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  /** Returns an Ed25519 signature, 64 bytes. */
  sign(message: Uint8Array): Uint8Array
}

/** The class of this process's static keys. */
export function staticKeyKind(): Pick<typeof X25519KeyPair, 'generate' | 'fromSecret'> {
  return isFipsMode() ? P256StaticKey : X25519KeyPair
}

/** The keys of an agent in memory. Disposing wipes both. */
export class AgentKeys implements AgentIdentity, AgentSigner, Disposable {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  readonly staticKey: X25519KeyPair
  readonly #signing: Ed25519KeyPair

  constructor(signing: Ed25519KeyPair, staticKey: X25519KeyPair) {
    this.#signing = signing
    this.staticKey = staticKey
    this.publicKey = signing.publicKey
    this.agent = agentIdOf(signing.publicKey)
  }

  /** Generates both keys. */
  static generate(random: Random): AgentKeys {
    return new AgentKeys(Ed25519KeyPair.generate(random), staticKeyKind().generate(random))
  }

  sign(message: Uint8Array): Uint8Array {
    return this.#signing.sign(message)
  }

  /**
   * Returns the same agent with a new static key. Both objects share the identity key, so dispose
   * them together.
   */
  withStaticKey(random: Random): AgentKeys {
    return new AgentKeys(this.#signing, staticKeyKind().generate(random))
  }

  /** Returns the two 32-byte secrets, for encryption in a key file. The caller wipes them. */
  exportSecrets(): { seed: Uint8Array; staticSecret: Uint8Array } {
    return { seed: this.#signing.exportSeed(), staticSecret: this.staticKey.exportSecret() }
  }

  [Symbol.dispose](): void {
    this.#signing[Symbol.dispose]()
    this.staticKey[Symbol.dispose]()
  }
}

/**
 * An agent whose identity key stays in a key provider. The static key is in memory, and disposing
 * wipes it.
 */
export class ProvidedAgentKeys implements AgentIdentity, Disposable {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  readonly staticKey: X25519KeyPair
  readonly #signing: SigningKey

  /** Throws `IDENTITY_KEY_ALGORITHM` for a key that is not Ed25519. */
  constructor(signing: SigningKey, staticKey: X25519KeyPair) {
    const publicKey = decodeSpki('ed25519', signing.publicKey)
    if (publicKey === undefined) {
      const message = `an agent needs an Ed25519 key, but this one is ${signing.algorithm}; generate an ed25519 key`
      throw new IdentityError('IDENTITY_KEY_ALGORITHM', message, { kind: 'usage' })
    }
    this.#signing = signing
    this.staticKey = staticKey
    this.publicKey = publicKey
    this.agent = agentIdOf(publicKey)
  }

  /** Returns an Ed25519 signature, 64 bytes. */
  sign(message: Uint8Array): Promise<Uint8Array> {
    return this.#signing.sign(message)
  }

  [Symbol.dispose](): void {
    this.staticKey[Symbol.dispose]()
  }
}
