// Reads a file that a command takes as a whole, such as a proof or a model. The package that knows its
// format checks what is in it.

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { concatBytes, mib, utf8Decode } from '@myelin/base'
import { CliError } from './errors.ts'

/** A proof, as JSON. */
const proofBytesMax = 4 * mib
/** Any other file, unless its command has a limit of its own. */
const inputBytesMax = 128 * mib

const failures: Readonly<Record<string, string>> = {
  EACCES: 'check its permissions',
  EISDIR: 'it is a folder',
}

/** Returns undefined if the file is not JSON. */
export function readProof(path: string): unknown {
  try {
    return JSON.parse(utf8Decode(readInputFile(path, proofBytesMax)) ?? '')
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Throws `CLI_INPUT`. A file that is too large is refused before it is read. */
export function readInputFile(path: string, bytesMax: number = inputBytesMax): Uint8Array {
  const bytes = withFile(path, (file) =>
    fstatSync(file).size > bytesMax ? undefined : readUpTo(file, bytesMax + 1),
  )
  if (bytes !== undefined && bytes.length <= bytesMax) return bytes
  const limit = `the limit for this file is ${bytesMax / mib} MiB`
  throw new CliError('CLI_INPUT', `${path} is too large: ${limit}; check that it is the right one`)
}

/** Reads the first bytes of a file of any size. Throws `CLI_INPUT`. */
export function readFileStart(path: string, bytesMax: number): Uint8Array {
  return withFile(path, (file) => readUpTo(file, bytesMax))
}

function withFile<Value>(path: string, read: (file: number) => Value): Value {
  try {
    using stack = new DisposableStack()
    return read(stack.adopt(openSync(path, 'r'), closeSync))
  } catch (cause) {
    const hint = failures[(cause as NodeJS.ErrnoException).code ?? ''] ?? 'check its name'
    throw new CliError('CLI_INPUT', `cannot read ${path}; ${hint}`, { cause })
  }
}

/** A pipe has no size, so the bytes are counted. */
function readUpTo(file: number, bytesMax: number): Uint8Array {
  const buffer = new Uint8Array(mib)
  const pieces: Uint8Array[] = []
  for (let left = bytesMax; left > 0; ) {
    const count = readSync(file, buffer, 0, Math.min(left, buffer.length), null)
    if (count === 0) break
    pieces.push(buffer.slice(0, count))
    left -= count
  }
  return concatBytes(...pieces)
}
