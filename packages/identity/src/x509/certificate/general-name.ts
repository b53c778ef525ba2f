// GeneralName (RFC 5280 §4.2.1.6): the names in subject alternative names, name constraints and
// distribution points.

import { latin1Decode } from '@myelin/base'
import { type DerReader, derTags, explicitTag, implicitTag } from '../../der/der-reader.ts'
import { type DistinguishedName, readName } from './distinguished-name.ts'

/** A name of a certificate's holder. */
export type GeneralName =
  | { readonly kind: 'email' | 'dns' | 'uri'; readonly value: string }
  /** 4 or 16 bytes. In a name constraint, the address and its mask have 8 or 32. */
  | { readonly kind: 'ip'; readonly value: Uint8Array }
  | { readonly kind: 'directory'; readonly value: DistinguishedName }
  /** The complete value, not decoded: otherName, x400Address, ediPartyName or registeredID. */
  | { readonly kind: 'other'; readonly value: Uint8Array }

const textKinds = new Map<number, 'email' | 'dns' | 'uri'>([
  [implicitTag(1), 'email'],
  [implicitTag(2), 'dns'],
  [implicitTag(6), 'uri'],
])
const ipTag = implicitTag(7)
/** This tag is explicit because a Name is a CHOICE. */
const directoryTag = explicitTag(4)
const otherTags: ReadonlySet<number> = new Set([
  explicitTag(0),
  explicitTag(3),
  explicitTag(5),
  implicitTag(8),
])

/** Reads one GeneralName. */
export function readGeneralName(reader: DerReader): GeneralName {
  const { tag } = reader
  const kind = textKinds.get(tag)
  if (kind !== undefined) return { kind, value: readAscii(reader, tag) }
  if (tag === ipTag) return { kind: 'ip', value: reader.contents(tag) }
  if (tag === directoryTag) {
    const inner = reader.enter(tag)
    const value = readName(inner)
    inner.end()
    return { kind: 'directory', value }
  }
  if (!otherTags.has(tag)) reader.fail()
  return { kind: 'other', value: reader.whole() }
}

/** Reads GeneralNames, of which there must be at least one. */
export function readGeneralNames(
  reader: DerReader,
  tag: number = derTags.sequence,
): readonly GeneralName[] {
  const names: GeneralName[] = []
  const sequence = reader.enter(tag)
  do names.push(readGeneralName(sequence))
  while (sequence.hasMore)
  sequence.end()
  return names
}

/**
 * Reads an IA5String of printable characters. A NUL would end the name for some verifiers and not
 * for others.
 */
function readAscii(reader: DerReader, tag: number): string {
  const contents = reader.contents(tag)
  if (!contents.every((byte) => byte >= 0x20 && byte < 0x7f)) reader.fail()
  return latin1Decode(contents)
}
