// The keys of a site for Encrypted Client Hello, which it publishes in DNS (RFC 9849 §4).

import { ByteReader, utf8Decode } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { isHpkeKnown } from './hpke-sender.ts'

export interface EchConfig {
  /** All bytes, which the encryption is bound to. */
  readonly encoded: Uint8Array
  readonly id: number
  readonly publicKey: Uint8Array
  readonly aead: number
  /** The longest name that the site hides, which decides how much is filled up. */
  readonly nameBytesMax: number
  /** The name that others see instead. */
  readonly publicName: string
}

const version = 0xfe0d
const sha256Kdf = 1

/** Returns the first one that this client can use; undefined if there is none. */
export function readEchConfigs(list: Uint8Array): EchConfig | undefined {
  const all = new ByteReader(new ByteReader(list).bytes16())
  while (all.isValid && all.remaining > 0) {
    const from = all.offset
    const isKnown = all.u16() === version
    const content = all.bytes16()
    const encoded = all.bytes.subarray(from, all.offset)
    const config = isKnown && all.isValid ? readContent(content, encoded) : undefined
    if (config !== undefined) return config
  }
  return undefined
}

function readContent(content: Uint8Array, encoded: Uint8Array): EchConfig | undefined {
  const reader = new ByteReader(content)
  const [id, kem] = [reader.u8(), reader.u16()]
  const publicKey = reader.bytes16()
  const suites = new ByteReader(reader.bytes16())
  let aead: number | undefined
  while (suites.isValid && suites.remaining > 0) {
    const [kdf, next] = [suites.u16(), suites.u16()]
    if (isHpkeKnown(kem, kdf, next) && kdf === sha256Kdf) aead ??= next
  }
  const nameBytesMax = reader.u8()
  const publicName = utf8Decode(reader.take(reader.u8()))
  const extensions = new ByteReader(reader.bytes16())
  while (extensions.isValid && extensions.remaining > 0) {
    // Those with the highest bit must be understood, and there is none yet.
    if (extensions.u16() >= 0x8000) return undefined
    extensions.bytes16()
  }
  const isUsable = reader.isComplete && extensions.isValid && publicKey.length === 32
  if (!isUsable || aead === undefined || !publicName) return undefined
  if (!isHostName(publicName) || !isPublicKey(publicKey)) return undefined
  return { encoded, id, publicKey, aead, nameBytesMax, publicName }
}

/** §6.1.7: labels of letters, digits and hyphens, of which the last is no number. */
function isHostName(name: string): boolean {
  const labels = name.split('.')
  const isLabel = (label: string) => /^(?!-)[a-z\d-]{1,63}(?<!-)$/i.test(label)
  return labels.every(isLabel) && !/^(?:\d+|0x[\da-f]*)$/i.test(labels.at(-1) ?? '')
}

/** A point of low order gives no secret, whatever the other key is. */
function isPublicKey(publicKey: Uint8Array): boolean {
  using probe = X25519KeyPair.fromSecret(new Uint8Array(32).fill(1))
  return probe.agree(publicKey) !== undefined
}
