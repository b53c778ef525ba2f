// The keys of encrypted datagrams (spec/session-protocol.md §12). One secret serves one direction between
// two agents, or one group, and moves forward in the same way as for records:
//
//   secret_n+1 = HKDF-Expand(secret_n, "myelin key update")
//   base       = HKDF-Expand(secret_n, "myelin datagram" ‖ suite ‖ sender, where the secret is a group's)
//   key, iv    = HKDF-Expand(base, "myelin key" / "myelin iv")
//
// Each sender of a group has its own key, so two senders never use the same counter with the same
// key.

import { concatBytes, utf8Encode } from '@myelin/base'
import { type Aead, aead, forgetAeadKeys, hkdfExpand, keepSecret, wipe } from '@myelin/crypto'
import { SessionError } from '../errors.ts'
import { type PlainSuite, suiteNumbers } from '../negotiation.ts'
import { ivBytes, nextSecret, recordIv, recordKey, writeNonce } from '../records/traffic-secrets.ts'

export const datagramSecretBytes = 32
const datagramLabel = utf8Encode('myelin datagram')

/** Key and nonces of one sender in one epoch. */
export class DatagramKeys {
  readonly #aead: Aead
  readonly #key: Uint8Array
  readonly #iv: Uint8Array
  readonly #nonce = new Uint8Array(ivBytes)

  /** `sender` is undefined if the secret has only one sender. */
  constructor(suite: PlainSuite, secret: Uint8Array, sender: number | undefined) {
    const from = sender === undefined ? [] : [...u32(sender)]
    const info = concatBytes(datagramLabel, Uint8Array.of(suiteNumbers[suite], ...from))
    const base = hkdfExpand('sha256', secret, info, datagramSecretBytes)
    this.#aead = aead(suite)
    this.#key = keepSecret(recordKey(base))
    this.#iv = recordIv(base)
    wipe(base)
  }

  sealInto(
    counter: number,
    plaintext: Uint8Array,
    header: Uint8Array,
    target: Uint8Array,
    offset: number,
  ): void {
    const nonce = this.#nonceOf(counter)
    this.#aead.sealInto(this.#key, nonce, plaintext, header, target, offset)
  }

  open(counter: number, sealed: Uint8Array, header: Uint8Array): Uint8Array | undefined {
    return this.#aead.open(this.#key, this.#nonceOf(counter), sealed, header)
  }

  wipe(): void {
    forgetAeadKeys()
    wipe(this.#key)
    wipe(this.#iv)
    wipe(this.#nonce)
  }

  #nonceOf(counter: number): Uint8Array {
    const nonce = this.#nonce
    writeNonce(nonce, this.#iv, 0, counter)
    return nonce
  }
}

/**
 * Returns the secret of the next epoch. The caller wipes the old one when it is not needed any
 * more.
 */
export function nextDatagramSecret(secret: Uint8Array): Uint8Array {
  return keepSecret(nextSecret(secret))
}

export function checkSecret(secret: Uint8Array): Uint8Array {
  if (secret.length === datagramSecretBytes) return secret
  const message = `the secret has ${secret.length} bytes; use ${datagramSecretBytes} random or derived bytes`
  throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
}

export function checkSender(sender: number): number {
  if (Number.isSafeInteger(sender) && sender >= 0 && sender < 2 ** 32) return sender
  const message = `sender is ${sender}; use an integer from 0 to 2^32-1 that no other member has`
  throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
}

/** Returns an integer from 1 to `max`, or throws. */
export function checkOption(name: string, value: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= 1 && value <= max) return value
  const message = `${name} is ${value}; use an integer from 1 to ${max}`
  throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
}

function u32(value: number): Uint8Array {
  return Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value)
}
