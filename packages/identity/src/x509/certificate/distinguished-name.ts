// The names of subjects and issuers (RFC 5280 §4.1.2.4), as text for people and as keys for
// comparison.
//
// Two names are equal if their keys are (§7.1). Case, repeated white space and the string type make
// no difference. Values that are not text are compared byte by byte.

import { hexEncode, latin1Decode } from '@myelin/base'
import { DerReader, derTags } from '../../der/der-reader.ts'
import { attributeOids } from '../../der/oids.ts'

/** One part of a name, such as the country. */
export interface NameAttribute {
  readonly oid: string
  /** `#` and the hexadecimal value if it is not text (RFC 4514 §2.4). */
  readonly value: string
}

/** The name of a subject or issuer. */
export interface DistinguishedName {
  /** The DER of the Name. It shares the certificate's memory. */
  readonly encoded: Uint8Array
  readonly attributes: readonly NameAttribute[]
  /**
   * One key for each relative name, beginning with the country. The keys of a subtree are a prefix
   * of them.
   */
  readonly keys: readonly string[]
  /** All keys in one text. Equal names have equal keys, and the empty name has an empty one. */
  readonly key: string
}

/** Returns the first value of an attribute: `attributeOf(subject, 'commonName')`. */
export function attributeOf(
  { attributes }: DistinguishedName,
  name: keyof typeof attributeOids,
): string | undefined {
  return attributes.find(({ oid }) => oid === attributeOids[name])?.value
}

const shortNames = new Map<string, string>([
  [attributeOids.commonName, 'CN'],
  [attributeOids.country, 'C'],
  [attributeOids.locality, 'L'],
  [attributeOids.state, 'ST'],
  [attributeOids.organization, 'O'],
  [attributeOids.organizationalUnit, 'OU'],
  [attributeOids.domainComponent, 'DC'],
  [attributeOids.emailAddress, 'emailAddress'],
])

/**
 * Returns readable text such as `CN=lab-7,O=Example`, with the most specific part first (RFC 4514
 * §2.1).
 */
export function nameText({ attributes }: DistinguishedName): string {
  return attributes
    .map(
      ({ oid, value }) => `${shortNames.get(oid) ?? oid}=${value.replace(/[,+"\\<>;=]/g, '\\$&')}`,
    )
    .reverse()
    .join(',')
}

/** Reads a Name: the next value of `reader`, or the content of one if `tag` takes its place. */
export function readName(reader: DerReader): DistinguishedName {
  const encoded = reader.whole()
  const sequence = new DerReader(encoded)
  const relativeNames = sequence.enter()
  const name = readRelativeNames(relativeNames, encoded)
  if (!sequence.isComplete) reader.fail()
  return name
}

function readRelativeNames(reader: DerReader, encoded: Uint8Array): DistinguishedName {
  const attributes: NameAttribute[] = []
  const keys: string[] = []
  while (reader.hasMore) {
    const { attributes: own, key } = readRelativeName(reader)
    attributes.push(...own)
    keys.push(key)
  }
  reader.end()
  return { encoded, attributes, keys, key: keys.join('/') }
}

/**
 * Reads one RelativeDistinguishedName. `tag` is set if it occurs alone (RFC 5280 §4.2.1.13,
 * nameRelativeToCRLIssuer).
 */
export function readRelativeName(
  reader: DerReader,
  tag: number = derTags.set,
): { attributes: NameAttribute[]; key: string } {
  const attributes: NameAttribute[] = []
  const keys: string[] = []
  const set = reader.enter(tag)
  do {
    const attribute = set.enter()
    const oid = attribute.oid()
    const type = attribute.tag
    const whole = attribute.whole()
    attribute.end()
    const text = textOf(type, whole)
    attributes.push({ oid, value: text ?? `#${hexEncode(whole)}` })
    // The length comes before the text, so that no text can look like the end of one and the
    // beginning of another.
    const folded = text === undefined ? hexEncode(whole) : foldCase(text)
    keys.push(`${oid}${text === undefined ? '#' : '='}${folded.length}:${folded}`)
  } while (set.hasMore)
  set.end()
  return { attributes, key: keys.sort().join('+') }
}

function foldCase(text: string): string {
  // Plain ASCII does not change under NFKC.
  const normal = /^[ -~]*$/.test(text) ? text : text.normalize('NFKC')
  return normal.toLowerCase().trim().replace(/\s+/g, ' ')
}

/**
 * Returns the text of a DirectoryString or IA5String (RFC 5280 §4.1.2.4); undefined for other
 * values.
 */
function textOf(type: number, whole: Uint8Array): string | undefined {
  const reader = new DerReader(whole)
  return readText(reader, type)
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const utf16 = new TextDecoder('utf-16be', { fatal: true, ignoreBOM: true })

export function readText(reader: DerReader, type: number = reader.tag): string | undefined {
  const contents = reader.contents(type)
  try {
    switch (type) {
      case derTags.utf8String:
        return utf8.decode(contents)
      case derTags.printableString:
      case derTags.ia5String:
      case derTags.visibleString:
      case derTags.teletexString:
        return latin1Decode(contents)
      case derTags.bmpString:
        return utf16.decode(contents)
      default:
        return undefined
    }
  } catch {
    return undefined
  }
}
