// A training program: one Python file or a folder of them, with its digest. Pure.
//
// The digest of a file is its SHA-256. That of a folder is the SHA-256 of what `sha256sum` prints for its
// files in the order of their paths. Only the name of a file ends in `.py`, so name and digest are unambiguous.

import { hexEncode, utf8Encode } from '@myelin/base'
import { anyText, type Checked, listOf, matching, record } from '@myelin/base/check'
import { sha256 } from '@myelin/crypto'
import { programBytesMax, programFilesMax } from './limits.ts'

/** The file of a folder that defines `train`. */
const folderEntry = 'train.py'
const pathPattern = /^(?:\w[\w-]{0,63}\/){0,8}\w[\w-]{0,63}\.py$/
/** With these, a reader could see other code than Python runs. */
const hidingCharacter = /(?![\t\n]|\r\n)[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}\p{Cs}]/u
/** PEP 263. */
const encodingLine = /^\uFEFF?[ \t]*#.*?coding[:=][ \t]*([-\w.]+)/s

export const programName = matching(/^\w[\w-]{0,63}(?:\.py)?$/, 'the name of a program')
export const programDigest = matching(/^[0-9a-f]{64}$/, 'a SHA-256 digest in 64 hexadecimal digits')
export const programCheck = record({
  name: programName,
  files: listOf(record({ path: anyText, text: anyText }), programFilesMax),
})

export type Program = Checked<typeof programCheck>

export interface ProgramId {
  readonly name: string
  readonly digest: string
}

/** Why a site would not accept the program, or undefined. */
export function programFault(program: Program): string | undefined {
  const { name, files } = program
  if (!programName.accepts(name))
    return 'its name must have only letters, digits, dashes and underscores'
  if (files.length > programFilesMax) return `it has more than ${programFilesMax} files`
  if (files.reduce((sum, { text }) => sum + utf8Encode(text).length, 0) > programBytesMax)
    return `it is larger than ${programBytesMax / 1024} KiB`
  if (!files.every(({ path }) => pathPattern.test(path)))
    return 'its files must end in .py, and have only letters, digits, dashes and underscores in their names'
  if (new Set(files.map(({ path }) => path.toLowerCase())).size < files.length)
    return 'two of its files have the same name'
  if (!files.some(({ path }) => path === entryOf(program))) return `it has no ${entryOf(program)}`
  if (isFile(program) && files.length > 1) return 'only a folder can have several files'
  for (const { path, text } of files) {
    if (hidingCharacter.test(text)) return `${path} has control characters; write them as escapes`
    const encodings = text.split('\n', 2).map((line) => encodingLine.exec(line)?.[1] ?? 'utf-8')
    if (!encodings.every((one) => /^utf-?8$/i.test(one)))
      return `${path} declares another encoding than UTF-8`
  }
  return undefined
}

export function idOf(program: Program): ProgramId {
  const hash = (text: string): string => hexEncode(sha256(utf8Encode(text)))
  const files = program.files.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  const lines = files.map(({ path, text }) => `${hash(text)}  ${path}\n`)
  const digest = hash(isFile(program) ? (files[0]?.text ?? '') : lines.join(''))
  return { name: program.name, digest }
}

export function isSameProgram(a: ProgramId, b: ProgramId): boolean {
  return a.name === b.name && a.digest === b.digest
}

export function entryOf(program: Program): string {
  return isFile(program) ? program.name : folderEntry
}

/** For reading. Each line has its number, so that a file cannot imitate the heading of another. */
export function sourceLines({ files }: Program): string[] {
  return files.flatMap(({ path, text }) => [
    `${path}:`,
    ...text
      .replace(/\r?\n$/, '')
      .split(/\r?\n/)
      .map((line, at) => `${`${at + 1}`.padStart(4)}  ${line}`),
  ])
}

function isFile({ name }: Program): boolean {
  return name.endsWith('.py')
}
