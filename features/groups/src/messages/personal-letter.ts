// A letter that is sent again in an epoch with members for whom it was not written. Inside the
// group's encryption it is encrypted once more, to the leaf of one member that could read the first
// copy:
//
//   u8 version 2 · bytes16 KEM output · ciphertext

import { ByteReader, ByteWriter } from '@myelin/base'
import type { ClientState } from 'ts-mls/clientState.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { decryptWithLabel, encryptWithLabel } from 'ts-mls/crypto/hpke.js'
import type { LeafNode } from 'ts-mls/leafNode.js'

/** Among the capabilities of a leaf (RFC 9420 §7.2, §17.3). Agents of 0.4.0 seal letters only for such a leaf. */
export const personalLetters = 0xf0a3

const version = 2
const label = 'myelin personal letter'

export async function sealPersonal(
  letter: Uint8Array,
  { reader, state }: { readonly reader: LeafNode; readonly state: ClientState },
  { hpke }: CiphersuiteImpl,
): Promise<Uint8Array> {
  const key = await hpke.importPublicKey(reader.hpkePublicKey)
  const { enc, ct } = await encryptWithLabel(key, label, state.groupContext.groupId, letter, hpke)
  return new ByteWriter().u8(version).bytes16(enc).put(ct).finish()
}

/** Returns any other letter as it is. Throws if it is for another member. */
export async function openPersonal(
  bytes: Uint8Array,
  { privatePath, groupContext }: ClientState,
  { hpke }: CiphersuiteImpl,
): Promise<Uint8Array> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return bytes
  const [enc, ct] = [reader.bytes16(bytes.length), reader.rest()]
  const own = privatePath.privateKeys[2 * privatePath.leafIndex] as Uint8Array
  const key = await hpke.importPrivateKey(own)
  return await decryptWithLabel(key, label, groupContext.groupId, enc, ct, hpke)
}
