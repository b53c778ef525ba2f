// Makes a template from ClientHellos that were captured from a browser. What differs with each connection
// becomes a hole, and the rest stays as it is.

import { ByteReader, err, hexEncode, ok, type Result } from '@myelin/base'
import { KeyShares } from '../key-shares.ts'
import { readNumbers } from '../messages/extension-bodies.ts'
import type { HelloExtension } from '../messages/handshake-types.ts'
import { extensionTypes } from '../messages/handshake-types.ts'
import type { ClientHello } from './client-hello.ts'
import { isGrease } from './grease.ts'
import { passingExtensions } from './likeness.ts'
import type { ChromeVersion, HelloTemplate } from './template.ts'

export type TemplateFault =
  /** There is no message to learn from. */
  | 'template_empty'
  /** The browser offers a key exchange that this client does not know. */
  | 'template_group'
  /** An extension is malformed. */
  | 'template_extension'
  /** The browser does not offer TLS 1.3. */
  | 'template_version'

/** Sizes of the payload in ECH that Chromium draws from. */
const echSizes: ReadonlySet<number> = new Set([144, 176, 208, 240])

/** With several messages of the same browser, it shows whether it shuffles its extensions. */
export function templateOf(
  hellos: readonly ClientHello[],
  version: ChromeVersion,
): Result<HelloTemplate, TemplateFault> {
  const [hello] = hellos
  if (hello === undefined) return err('template_empty')
  const extensions: [string, string][] = []
  const lasting = hello.extensions.filter(({ type }) => !passingExtensions.has(type))
  for (const extension of lasting) {
    const body = bodyOf(extension)
    if (!body.ok) return body
    extensions.push([typeOf(extension, lasting[0]), body.value])
  }
  const versions = extensions.find(([type]) => type === '002b')?.[1] ?? ''
  if (!versions.includes('0304')) return err('template_version')
  const isGreased = extensions.some(([type]) => type.startsWith('grease-'))
  const orders = new Set(hellos.map(({ extensions: all }) => orderOf(all)))
  return ok({
    version,
    since: version.major,
    suites: hello.suites.map((suite) => word(suite, 'suite')).join(' '),
    extensions,
    // Of the known browsers, those that send GREASE shuffle.
    isShuffled: hellos.length > 1 ? orders.size > 1 : isGreased,
  })
}

function orderOf(extensions: readonly HelloExtension[]): string {
  const types = extensions.map(({ type }) => type)
  return types.filter((type) => !isGrease(type) && !passingExtensions.has(type)).join()
}

function typeOf(extension: HelloExtension, first: HelloExtension | undefined): string {
  return word(extension.type, extension === first ? 'first' : 'last')
}

function word(value: number, place: string): string {
  return isGrease(value) ? `grease-${place}` : value.toString(16).padStart(4, '0')
}

function bodyOf({ type, body }: HelloExtension): Result<string, TemplateFault> {
  if (type === extensionTypes.serverName) return ok('server-name')
  if (type === extensionTypes.supportedGroups) return listOf(body, 2, 'group')
  if (type === extensionTypes.signatureAlgorithms) return listOf(body, 2, 'signature')
  if (type === extensionTypes.supportedVersions) return listOf(body, 1, 'version')
  if (type === extensionTypes.keyShare) return sharesOf(body)
  if (type === extensionTypes.encryptedClientHello) return echOf(body)
  return ok(hexEncode(body))
}

/** A list of numbers after its length, which has one or two bytes. */
function listOf(body: Uint8Array, header: 1 | 2, place: string): Result<string, TemplateFault> {
  const numbers = readNumbers(body.subarray(header))
  if (numbers === undefined) return err('template_extension')
  const words = numbers.map((number) => word(number, place))
  return ok([hexEncode(body.subarray(0, header)), ...words].join(' '))
}

function sharesOf(body: Uint8Array): Result<string, TemplateFault> {
  const reader = new ByteReader(body)
  const words = [hexEncode(reader.take(2))]
  while (reader.isValid && reader.remaining > 0) {
    const group = reader.u16()
    const share = reader.bytes16()
    const length = share.length.toString(16).padStart(4, '0')
    if (!isGrease(group) && !KeyShares.supports(group)) return err('template_group')
    const content = isGrease(group) ? hexEncode(share) : `share-${word(group, '')}`
    words.push(word(group, 'group'), length, content)
  }
  return reader.isComplete ? ok(words.join(' ')) : err('template_extension')
}

/** The outer form (RFC 9849 §5), with a key of X25519. */
function echOf(body: Uint8Array): Result<string, TemplateFault> {
  const reader = new ByteReader(body)
  const suite = reader.take(5)
  reader.u8()
  const key = reader.bytes16()
  const payload = reader.bytes16()
  if (!reader.isComplete || suite[0] !== 0 || key.length !== 32) return err('template_extension')
  const length = payload.length.toString(16).padStart(4, '0')
  const content = echSizes.has(payload.length)
    ? 'ech-payload'
    : `${length} random-${payload.length}`
  return ok(`${hexEncode(suite)} random-1 0020 x25519-point ${content}`)
}
