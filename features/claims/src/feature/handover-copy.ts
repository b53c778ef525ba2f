// The file of a handover that an operator carries to the members of the successor. It cannot be signed
// again once the votes are gone, so nothing moves or deletes it.

import { mkdir } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { hexEncode, utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { sha256 } from '@myelin/crypto'
import type { Handover } from '../handover.ts'
import { handoversFolder } from './names.ts'

/** Handovers of other members and registers have other names, so they can share a folder. */
export function handoverPath(home: string, handover: Handover): string {
  const name = hexEncode(sha256(utf8Encode(JSON.stringify(handover)))).slice(0, 12)
  return resolve(home, handoversFolder, `${name}.json`)
}

export async function copyHandover(home: string | undefined, handover: Handover): Promise<void> {
  if (home === undefined) return
  const path = handoverPath(home, handover)
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await writeFileAtomic(path, utf8Encode(`${JSON.stringify(handover)}\n`))
}
