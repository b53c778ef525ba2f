// Reads and parses one file. A fault has a place and a fixed wording: the messages of parsers quote
// the text, and with it a password.

import { constants, open } from 'node:fs/promises'
import { extname } from 'node:path'
import { decodeTextFile } from '@myelin/base'
import type { SyntaxFaultCode, SyntaxResult } from '@myelin/node/inspection'
import { parseJson, parseToml, parseYaml, prepareToml, prepareYaml } from '@myelin/node/inspection'
import { parseAllDocuments, parseDocument } from 'yaml'
import { lintedFileBytesMax, manifestAliasesMax } from '../model/limits.ts'
import type { LintPlace } from '../model/results.ts'
import type { LintDocument } from '../model/subject.ts'
import { type OffsetOf, placesIn, tomlOffsets, yamlOffsets } from './positions.ts'

export interface Unread {
  readonly ok: false
  readonly problem: string
  readonly place: LintPlace
  /** That of the system, such as `ENOENT`. */
  readonly code?: string | undefined
  /** As much as could be read. */
  readonly text?: string | undefined
}

export type Read<Value> = { readonly ok: true; readonly value: Value } | Unread

export type Format = 'TOML' | 'YAML' | 'JSON'

const formats: ReadonlyMap<string, Format> = new Map([
  ['.toml', 'TOML'],
  ['.yaml', 'YAML'],
  ['.yml', 'YAML'],
  ['.json', 'JSON'],
])
const parsers: Readonly<Record<Format, (text: string) => SyntaxResult>> = {
  TOML: parseToml,
  YAML: parseYaml,
  JSON: parseJson,
}
const problems: Readonly<Record<SyntaxFaultCode, (format: Format) => string>> = {
  config_too_large: () => 'The file is larger than an agent reads.',
  config_not_utf8: () => 'The file is not UTF-8.',
  config_syntax: (format) => `The file is not valid ${format} here.`,
  config_duplicate_key: () => 'A key is repeated here.',
  config_not_allowed: () => 'The file has tags, directives, too many aliases or too many levels.',
}

export function formatOf(file: string): Format | undefined {
  return formats.get(extname(file).toLowerCase())
}

/** Never rejects, and never waits for a pipe. Line ends become LF. */
export async function readText(file: string): Promise<Read<string>> {
  const place = { file }
  try {
    await using handle = await open(file, constants.O_RDONLY | constants.O_NONBLOCK)
    const info = await handle.stat()
    if (!info.isFile()) return { ok: false, problem: 'It is not a regular file.', place }
    const room = Buffer.alloc(Math.min(info.size, lintedFileBytesMax))
    const { bytesRead } = await handle.read(room, 0, room.length, 0)
    const bytes = room.subarray(0, bytesRead)
    const text = bytesRead === info.size ? decodeTextFile(bytes) : undefined
    if (text !== undefined) {
      // As for an agent, a CR alone ends a line only in a file that has no other line ends.
      const ends = text.includes('\n') ? '\r\n' : '\r'
      return { ok: true, value: text.replaceAll(ends, '\n') }
    }
    const problem =
      bytesRead === info.size
        ? 'The file is neither UTF-8 nor UTF-16.'
        : `The file is larger than ${lintedFileBytesMax} bytes.`
    return { ok: false, problem, place, text: bytes.toString('latin1') }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const problem = code === 'ENOENT' ? 'It does not exist.' : `It cannot be read (${code}).`
    return { ok: false, problem, place, code }
  }
}

/** Reads a configuration or a policy, as strictly as an agent does. */
export async function readDocument(file: string): Promise<Read<LintDocument>> {
  const text = await readText(file)
  return text.ok ? await parseStrictly(file, text.value) : text
}

export async function parseStrictly(
  file: string,
  text: string,
  format = formatOf(file),
): Promise<Read<LintDocument>> {
  if (format === undefined) {
    const problem = 'The name of the file does not end in .toml, .yaml, .yml or .json.'
    return { ok: false, problem, place: { file }, text }
  }
  await (format === 'TOML' ? prepareToml() : prepareYaml())
  const parsed = parsers[format](text)
  if (!parsed.ok) {
    const { fault, line, column } = parsed
    return { ok: false, problem: problems[fault](format), place: { file, line, column }, text }
  }
  const offsets = () =>
    format === 'TOML' ? tomlOffsets(text) : yamlOffsets(parseDocument(text, { uniqueKeys: false }))
  return { ok: true, value: documentOf(file, text, parsed.value, offsets) }
}

/** Reads YAML as Compose and Kubernetes do, with several documents and merge keys. */
export function parseManifests(file: string, text: string): Read<readonly LintDocument[]> {
  try {
    const options = { merge: true, prettyErrors: false, logLevel: 'silent' } as const
    const documents = [...parseAllDocuments(text, { ...options, uniqueKeys: false })]
    const [error] = documents.flatMap(({ errors }) => errors)
    if (error !== undefined) {
      const place = placesIn(file, text)(error.pos[0])
      return { ok: false, problem: problems.config_syntax('YAML'), place, text }
    }
    const value = documents.map((one) =>
      documentOf(file, text, one.toJS({ maxAliasCount: manifestAliasesMax }), () =>
        yamlOffsets(one),
      ),
    )
    return { ok: true, value }
  } catch {
    // An alias without an anchor, too many aliases, or an exhausted stack.
    const problem = 'The file has an unknown alias, too many aliases or too many levels.'
    return { ok: false, problem, place: { file }, text }
  }
}

function documentOf(
  file: string,
  text: string,
  content: unknown,
  offsets: () => OffsetOf,
): LintDocument {
  let placeOf: LintDocument['placeOf'] | undefined
  const prepare = (): LintDocument['placeOf'] => {
    try {
      const [offsetOf, placeAt] = [offsets(), placesIn(file, text)]
      return (path) => placeAt(offsetOf(path))
    } catch {
      // The parser of positions has refused what that of values took. The findings still count.
      return () => ({ file })
    }
  }
  return {
    file,
    text,
    content,
    placeOf: (path) => {
      placeOf ??= prepare()
      return placeOf(path)
    },
  }
}
