// Keeps the keys that o1js compiles, 300 MB, so that the first proof after a restart comes sooner. The cache of o1js lies outside
// the home, and takes a file that a crash has cut short for a whole one.

import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hexEncode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { Cache, CacheHeader } from 'o1js'

/** o1js takes an error of either method for a missing entry. Without a folder, nothing is kept. */
export function keyCache(folder: string | undefined): Cache {
  const pathOf = ({ persistentId, uniqueId }: CacheHeader) =>
    join(folder as string, hexEncode(sha256(utf8Encode(`${persistentId} ${uniqueId}`))))
  return {
    canWrite: folder !== undefined,
    read: (header) =>
      folder === undefined ? undefined : new Uint8Array(readFileSync(pathOf(header))),
    write(header, bytes) {
      mkdirSync(folder as string, { recursive: true, mode: 0o700 })
      const part = join(folder as string, 'part')
      writeFileSync(part, bytes, { mode: 0o600, flush: true })
      renameSync(part, pathOf(header))
    },
  }
}
