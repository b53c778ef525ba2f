// One commit of a group's history in a form that can be checked without any secret: the context
// and the confirmation tag of the epoch on which it builds, and the signed commit.
//
//   link:  GroupContext · bytes16 tag · AuthenticatedContent
//   proof: count × bytes32 link, the oldest first
//
// A proof travels as an extension of a GroupInfo, which earlier versions ignore.

import { ByteReader, ByteWriter } from '@myelin/base'
import {
  decodeAuthenticatedContent,
  encodeAuthenticatedContent,
} from 'ts-mls/authenticatedContent.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { Extension } from 'ts-mls/extension.js'
import { verifyFramedContentSignature } from 'ts-mls/framedContent.js'
import { decodeGroupContext, encodeGroupContext, type GroupContext } from 'ts-mls/groupContext.js'
import { type Charter, decodeCharter } from '../epochs/charter.ts'
import { proposalsIn, type SignedCommit } from '../epochs/signed-commit.ts'
import { historyBytesMax, lineageLengthMax } from '../limits.ts'

/** RFC 9420 §17.3: for private use. */
const proofExtension = 0xf0a2
/** The size of the longest hash. */
const tagBytesMax = 64

export interface Link {
  readonly groupContext: GroupContext
  readonly confirmationTag: Uint8Array
  readonly commit: SignedCommit
}

export function encodeLink({ groupContext, confirmationTag, commit }: Link): Uint8Array {
  const writer = new ByteWriter().put(encodeGroupContext(groupContext)).bytes16(confirmationTag)
  return writer.put(encodeAuthenticatedContent(commit)).finish()
}

export function decodeLink(bytes: Uint8Array): Link | undefined {
  try {
    const [groupContext, length] = decodeGroupContext(bytes, 0) ?? []
    const reader = new ByteReader(bytes.subarray(length))
    const [confirmationTag, rest] = [reader.bytes16(tagBytesMax), reader.rest()]
    const [commit, end] = decodeAuthenticatedContent(rest, 0) ?? []
    if (groupContext === undefined || !reader.isValid || end !== rest.length) return undefined
    if (commit?.content.contentType !== 'commit') return undefined
    return { groupContext, confirmationTag, commit: commit as SignedCommit }
  } catch {
    return undefined
  }
}

/** Returns the extensions of a GroupInfo that carry these encoded links. */
export function encodeProof(links: readonly Uint8Array[]): Extension[] {
  if (links.length === 0) return []
  return [{ extensionType: proofExtension, extensionData: encodeLinks(links) }]
}

export function encodeLinks(links: readonly Uint8Array[]): Uint8Array {
  const writer = new ByteWriter()
  for (const link of links) writer.bytes32(link)
  return writer.finish()
}

/** Returns no links if there is no proof, or a malformed one. */
export function decodeProof(extensions: readonly Extension[]): Link[] {
  const found = extensions.find(({ extensionType }) => extensionType === proofExtension)
  return found === undefined ? [] : decodeLinks(found.extensionData)
}

/** Returns no links if one is malformed. */
export function decodeLinks(bytes: Uint8Array): Link[] {
  const reader = new ByteReader(bytes)
  const links: Link[] = []
  while (reader.remaining > 0) {
    const link = decodeLink(reader.bytes32(historyBytesMax))
    if (link === undefined || links.length === lineageLengthMax) return []
    links.push(link)
  }
  return links
}

/** Returns the charter that a commit sets, if it sets one. */
export function amendedCharter({ commit }: Link): Charter | undefined {
  const last = proposalsIn(commit).findLast(
    (one) => one.proposalType === 'group_context_extensions',
  )
  if (last?.proposalType !== 'group_context_extensions') return undefined
  const charter = decodeCharter(last.groupContextExtensions.extensions)
  return charter.ok ? charter.value : undefined
}

export function isSignedBy(
  { groupContext, commit }: Link,
  publicKey: Uint8Array,
  { signature }: CiphersuiteImpl,
): Promise<boolean> {
  const { wireformat, content, auth } = commit
  return verifyFramedContentSignature(publicKey, wireformat, content, auth, groupContext, signature)
}
