// Writes archives of which two with the same contents are the same, byte for byte: files in the order given, without times or
// owners. ZIP (APPNOTE 6.3.10) is what Windows opens and what a Python wheel is, and ustar (POSIX.1-2017, pax) with gzip is
// what keeps programs executable elsewhere.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { zipSync } from 'fflate'
import { packTar } from 'modern-tar'

export interface ArchiveFile {
  /** With `/` between folders. */
  readonly path: string
  /** The contents, or where they are. */
  readonly content: Uint8Array | { readonly from: string }
  readonly isProgram?: boolean
}

/** The first day that ZIP knows. Its times are local ones. */
const firstDay = new Date(1980, 0, 1)
const madeByUnix = 3
const sizeMax = 2 ** 31

export function zip(files: readonly ArchiveFile[]): Uint8Array {
  const entries = files.map((file) => [
    file.path,
    [contentOf(file), { attrs: modeOf(file) * 2 ** 16 }],
  ])
  return zipSync(Object.fromEntries(entries), { level: 9, mtime: firstDay, os: madeByUnix })
}

export async function tarGzip(files: readonly ArchiveFile[]): Promise<Uint8Array> {
  const entries = files.map((file) => {
    const body = contentOf(file)
    const mode = modeOf(file) & 0o7777
    return { header: { name: file.path, size: body.length, mode, mtime: new Date(0) }, body }
  })
  return gzipSync(await packTar(entries))
}

function contentOf({ content, path }: ArchiveFile): Uint8Array {
  const bytes = 'from' in content ? readFileSync(content.from) : content
  assert(bytes.length < sizeMax, `${path} is too large`)
  return bytes
}

/** A file that all may read. */
function modeOf({ isProgram = false }: ArchiveFile): number {
  return isProgram ? 0o100755 : 0o100644
}
