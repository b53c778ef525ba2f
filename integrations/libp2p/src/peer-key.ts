// Reads public keys in the format of libp2p, and derives peer ids from them (libp2p/specs,
// peer-ids/peer-ids.md):
//
//   message PublicKey { required KeyType Type = 1; required bytes Data = 2; }
//
// Agents have Ed25519 keys; other programs may have any of the four kinds. This file needs no
// package of libp2p. The package @libp2p/crypto 5.2.0 reads and writes ECDSA keys in a form that no
// other program uses, and so derives wrong peer ids from them.

import { createPublicKey, type KeyObject, verify } from 'node:crypto'
import { concatBytes, equalBytes, err, ok, type Result } from '@myelin/base'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { checkPublicKey, der, modernAlgorithms } from '@myelin/identity/x509'
import { base58 } from '@scure/base'

/** Why a public key is refused. */
export type PeerKeyFault =
  /**
   * The key is not in the one valid encoding. There is only one, since the peer id is made of these
   * bytes.
   */
  | 'peer_key_malformed'
  /** The key is of an unsupported kind, or too weak. */
  | 'peer_key_unsupported'

/** A public key of a libp2p peer. */
export interface PeerKey {
  /** The peer id, which for an agent is its agent id. */
  readonly peer: string
  /** Whether the signature over the message is valid. */
  verify(message: Uint8Array, signature: Uint8Array): boolean
}

type Verify = PeerKey['verify']

/**
 * The readers by the value of `KeyType`. Each returns undefined if the data is not a key of its
 * kind.
 */
const readers: readonly ((data: Uint8Array) => Verify | undefined)[] = [
  (data) => fromInfo(data, 'rsa'),
  (data) =>
    data.length === 32
      ? (message, signature) => verifyEd25519(data, message, signature)
      : undefined,
  fromSecp256k1,
  (data) => fromInfo(data, 'ecdsa'),
]

const secp256k1 = der.sequence(der.oid('1.2.840.10045.2.1'), der.oid('1.3.132.0.10'))
/** The longest key that is used as the peer id itself; the peer id of a longer key is its hash. */
const idBytesMax = 42
const dataBytesMax = 2 ** 14 - 1

/** Decodes a public key and derives the peer id. */
export function decodePeerKey(bytes: Uint8Array): Result<PeerKey, PeerKeyFault> {
  const kind = bytes[1] ?? 0
  const data = bytes.subarray(bytes.length - 4 < 0x80 ? 4 : 5)
  const isWhole = data.length > 0 && data.length <= dataBytesMax
  if (!isWhole || !equalBytes(bytes, concatBytes(headerOf(kind, data.length), data)))
    return err('peer_key_malformed')
  const verify = readers[kind]?.(data)
  return verify === undefined ? err('peer_key_unsupported') : ok({ peer: peerOf(bytes), verify })
}

function headerOf(kind: number, length: number): Uint8Array {
  const varint = length < 0x80 ? [length] : [0x80 | (length & 0x7f), length >> 7]
  return Uint8Array.of(0x08, kind, 0x12, ...varint)
}

/** The first byte of a multihash is 0x00 for the bytes themselves, and 0x12 for SHA-256. */
function peerOf(key: Uint8Array): string {
  const [code, digest] = key.length <= idBytesMax ? [0x00, key] : [0x12, sha256(key)]
  return base58.encode(concatBytes(Uint8Array.of(code, digest.length), digest))
}

/** Reads a `SubjectPublicKeyInfo`, under the same rules as in certificates. */
function fromInfo(data: Uint8Array, kind: string): Verify | undefined {
  const known = checkPublicKey({ publicKey: data }, modernAlgorithms)
  const key = known.ok && known.value.kind === kind ? known.value.key : undefined
  return typeof key === 'object' ? verifyWith(key) : undefined
}

/** Reads a compressed point. */
function fromSecp256k1(data: Uint8Array): Verify | undefined {
  try {
    const key = Buffer.from(der.sequence(secp256k1, der.bitString(data)))
    return verifyWith(createPublicKey({ key, format: 'der', type: 'spki' }))
  } catch {
    return undefined
  }
}

function verifyWith(key: KeyObject): Verify {
  return (message, signature) => verify('sha256', message, key, signature)
}
