// The key schedule of TLS 1.3 (RFC 8446 §7.1), from the key exchange to the exporter. Secrets that are not
// needed any more are wiped.

import { createHash, createHmac } from 'node:crypto'
import { ByteWriter, emptyBytes, utf8Encode } from '@myelin/base'
import { wipe } from '@myelin/crypto'

export type TlsHash = 'sha256' | 'sha384'

export const hashBytes: Readonly<Record<TlsHash, number>> = { sha256: 32, sha384: 48 }

export function digest(hash: TlsHash, ...parts: readonly Uint8Array[]): Uint8Array {
  const running = createHash(hash)
  for (const part of parts) running.update(part)
  return plain(running.digest())
}

export function mac(hash: TlsHash, key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  const running = createHmac(hash, key)
  for (const part of parts) running.update(part)
  return plain(running.digest())
}

/** HKDF-Expand-Label. */
export function expandLabel(
  hash: TlsHash,
  secret: Uint8Array,
  label: string,
  length: number,
  context: Uint8Array = emptyBytes,
): Uint8Array {
  const text = utf8Encode(`tls13 ${label}`)
  const info = new ByteWriter(64).u16(length).u8(text.length).put(text)
  info.u8(context.length).put(context)
  const out = new Uint8Array(length)
  let block = emptyBytes
  for (let offset = 0, counter = 1; offset < length; offset += block.length, counter += 1) {
    block = mac(hash, secret, block, info.view(), Uint8Array.of(counter))
    out.set(block.subarray(0, length - offset), offset)
  }
  return out
}

export interface TrafficSecrets {
  readonly client: Uint8Array
  readonly server: Uint8Array
}

/**
 * One connection. Call `handshake` and `application` in this order, each with the hash of all messages up
 * to that point.
 */
export class KeySchedule {
  readonly #hash: TlsHash
  readonly #emptyHash: Uint8Array
  #secret: Uint8Array
  #exporter: Uint8Array = emptyBytes

  /** `psk` is that of a resumed session. */
  constructor(hash: TlsHash, psk: Uint8Array = new Uint8Array(hashBytes[hash])) {
    this.#hash = hash
    this.#emptyHash = digest(hash)
    this.#secret = mac(hash, new Uint8Array(hashBytes[hash]), psk)
  }

  /** Proves that the client knows the key of a ticket (§4.2.11.2). */
  binder(transcript: Uint8Array): Uint8Array {
    const key = this.#derive('res binder', this.#emptyHash)
    const value = this.finished(key, transcript)
    wipe(key)
    return value
  }

  handshake(shared: Uint8Array, transcript: Uint8Array): TrafficSecrets {
    this.#advance(shared)
    return {
      client: this.#derive('c hs traffic', transcript),
      server: this.#derive('s hs traffic', transcript),
    }
  }

  application(transcript: Uint8Array): TrafficSecrets {
    this.#advance(new Uint8Array(hashBytes[this.#hash]))
    this.#exporter = this.#derive('exp master', transcript)
    return {
      client: this.#derive('c ap traffic', transcript),
      server: this.#derive('s ap traffic', transcript),
    }
  }

  /** The content of a Finished message (§4.4.4). */
  finished(secret: Uint8Array, transcript: Uint8Array): Uint8Array {
    const key = expandLabel(this.#hash, secret, 'finished', hashBytes[this.#hash])
    const value = mac(this.#hash, key, transcript)
    wipe(key)
    return value
  }

  /** The secret of later tickets. `transcript` includes the client's Finished. */
  resumption(transcript: Uint8Array): Uint8Array {
    return this.#derive('res master', transcript)
  }

  /** §7.5. */
  export(label: string, context: Uint8Array, length: number): Uint8Array {
    const secret = expandLabel(
      this.#hash,
      this.#exporter,
      label,
      hashBytes[this.#hash],
      this.#emptyHash,
    )
    return expandLabel(this.#hash, secret, 'exporter', length, digest(this.#hash, context))
  }

  [Symbol.dispose](): void {
    wipe(this.#secret)
    wipe(this.#exporter)
  }

  #advance(input: Uint8Array): void {
    const salt = this.#derive('derived', this.#emptyHash)
    wipe(this.#secret)
    this.#secret = mac(this.#hash, salt, input)
    wipe(salt)
  }

  #derive(label: string, transcript: Uint8Array): Uint8Array {
    return expandLabel(this.#hash, this.#secret, label, hashBytes[this.#hash], transcript)
  }
}

function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length)
}
