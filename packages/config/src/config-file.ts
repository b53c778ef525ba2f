// Reads one configuration file. Its extension decides the format: .toml, .yaml, .yml or .json. A
// file that other users can write is refused, because it could name libraries to load and agents to
// trust.

import { open } from 'node:fs/promises'
import { extname } from 'node:path'
import { decodeTextFile } from '@myelin/base'
import { expandHome } from '@myelin/feature'
import { foreignWriterOf } from '@myelin/transport'
import type { ConfigurationFault } from './config-faults.ts'
import { type ConfigurationText, oneLine, type SyntaxResult } from './config-syntax.ts'
import { parseJson } from './json.ts'
import { configurationFileBytesMax } from './limits.ts'
import type { ConfigurationFile } from './merge.ts'
import { parseToml, prepareToml } from './toml.ts'
import { parseYaml, prepareYaml } from './yaml.ts'

interface Format {
  /** Loads the packages that `parse` needs. */
  readonly prepare?: () => Promise<void>
  readonly parse: (source: ConfigurationText) => SyntaxResult
  /** What a fault says is expected. */
  readonly says: string
}

const toml: Format = { prepare: prepareToml, parse: parseToml, says: 'TOML 1.0' }
const yaml: Format = {
  prepare: prepareYaml,
  parse: parseYaml,
  says: 'YAML 1.2 without tags, directives and repeated keys',
}
const json: Format = { parse: parseJson, says: 'JSON without repeated keys' }
const formats: ReadonlyMap<string, Format> = new Map([
  ['.toml', toml],
  ['.yaml', yaml],
  ['.yml', yaml],
  ['.json', json],
])

export type ReadConfigurationFile =
  | { readonly ok: true; readonly value: ConfigurationFile }
  | { readonly ok: false; readonly faults: readonly ConfigurationFault[] }

/** Returns the parsed content of a file, or one fault that says why it cannot be read. Never rejects. */
export async function readConfigurationFile(written: string): Promise<ReadConfigurationFile> {
  const path = expandHome(written)
  const format = formats.get(extname(path).toLowerCase())
  if (format === undefined) {
    return refuse(
      path,
      'the file name does not show the format',
      'a file name that ends in .toml, .yaml, .yml or .json',
    )
  }
  let bytes: Uint8Array
  try {
    // The owner is checked before the file is opened, because another user could have put a pipe
    // there that never ends. A file of this user in a folder of this user, or in a sticky folder,
    // cannot be replaced in between.
    const writer = await foreignWriterOf(path)
    if (writer !== undefined)
      return refuse(path, writer.problem, writerExpected(writer.mend), writer.ownerUid)
    bytes = await readBounded(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const problem = code === 'ENOENT' ? 'the file does not exist' : `cannot read the file: ${code}`
    return refuse(path, problem, 'a file that you may read')
  }
  await format.prepare?.()
  const result = format.parse(textOf(bytes))
  if (result.ok) return { ok: true, value: { name: path, content: result.value } }
  const location = result.line === undefined ? path : `${path}:${result.line}:${result.column}`
  return refuse(location, result.detail, format.says)
}

/**
 * Decodes text, which editors also save as UTF-16 or with CR as line ends. Other bytes are left for
 * the parser to refuse.
 */
function textOf(bytes: Uint8Array): ConfigurationText {
  const text = bytes.length > configurationFileBytesMax ? undefined : decodeTextFile(bytes)
  if (text === undefined) return bytes
  return text.includes('\n') ? text : text.replaceAll('\r', '\n')
}

function writerExpected(hint: string): string {
  return `a file that only you and root can write; check its content, then run: ${hint}`
}

function refuse(
  name: string,
  problem: string,
  expected: string,
  ownerUid?: number,
): ReadConfigurationFile {
  const owner = ownerUid === undefined ? {} : { ownerUid }
  return {
    ok: false,
    faults: [
      { path: '', problem: oneLine(problem), expected, origin: { kind: 'file', name }, ...owner },
    ],
  }
}

/** Reads at most one byte more than the limit, which shows the parser that the file is too large. */
async function readBounded(path: string): Promise<Uint8Array> {
  await using file = await open(path, 'r')
  const bytes = new Uint8Array(configurationFileBytesMax + 1)
  let length = 0
  while (length < bytes.length) {
    const { bytesRead } = await file.read(bytes, length, bytes.length - length)
    if (bytesRead === 0) break
    length += bytesRead
  }
  return bytes.subarray(0, length)
}
