// Templates as JSON, so that people can add the browser that they have.

import { err, ok, type Result } from '@myelin/base'
import type { HelloTemplate } from './template.ts'
import { parseChromeVersion } from './template.ts'

export type TemplateFileFault =
  /** It is no JSON, or a field is missing. */
  | 'template_malformed'
  /** Neither hexadecimal nor a hole that can be filled. */
  | 'template_word'

/** Groups, signatures, versions and key shares, without which there is no handshake. */
const needed = ['000a', '000d', '002b', '0033']
const grease = 'grease-(?:suite|group|first|last|version|signature)'
const holes = 'server-name|share-(?:11ec|001d|0017|0018)|random-\\d{1,4}|x25519-point|ech-payload'
const words = new RegExp(`^(?:(?:[0-9a-f]{2})+|${grease}|${holes})$`)
const numbers = new RegExp(`^(?:[0-9a-f]{4}|${grease})$`)

export function encodeTemplate({ version, ...rest }: HelloTemplate): string {
  const { major, minor, build, patch } = version
  return `${JSON.stringify({ version: [major, minor, build, patch].join('.'), ...rest }, null, 2)}\n`
}

export function decodeTemplate(text: string): Result<HelloTemplate, TemplateFileFault> {
  const found = read(text)
  const { version: written, suites, extensions, isShuffled, since } = found ?? {}
  const version = parseChromeVersion(`${written}`)
  if (version === undefined || typeof suites !== 'string' || !Array.isArray(extensions))
    return err('template_malformed')
  const isPair = (pair: unknown): pair is [string, string] =>
    Array.isArray(pair) && pair.length === 2 && pair.every((part) => typeof part === 'string')
  if (!extensions.every(isPair)) return err('template_malformed')
  const types = extensions.map(([type]) => type)
  if (!needed.every((type) => types.includes(type))) return err('template_malformed')
  const bodies = extensions.flatMap(([, body]) => body.split(' ').filter((word) => word !== ''))
  if (![...types, ...suites.split(' ')].every((word) => numbers.test(word)))
    return err('template_word')
  if (!bodies.every((word) => words.test(word))) return err('template_word')
  return ok({
    version,
    suites,
    extensions,
    since: typeof since === 'number' ? since : version.major,
    isShuffled: isShuffled === true,
  })
}

function read(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? { ...value } : undefined
  } catch {
    return undefined
  }
}
