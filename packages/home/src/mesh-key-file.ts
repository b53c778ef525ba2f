// Finds the mesh key: in a file that the user names, or in the user's own data folder, where the
// first agent creates it. All agents of one user on one machine therefore form a mesh without
// configuration.

import { readFile, stat } from 'node:fs/promises'
import { describeError, type Random, shellWord, utf8Encode } from '@myelin/base'
import { writeFileAtomic, writeFileOnce } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import { MeshKey } from '@myelin/identity'
import { foreignWriterOf } from '@myelin/transport'
import { meshKeyPath } from './user-folder.ts'

/** Creates the user's own key if there is none. A file that was named must exist. Throws `NODE_MESH`. */
export async function openMeshKey(keyFile: string | undefined, random: Random): Promise<MeshKey> {
  const path = meshKeyPath(keyFile)
  const found = await readMeshKey(path)
  if (found !== undefined) return found
  if (keyFile !== undefined) {
    throw meshError(`there is no mesh key in ${path}; write it there with: myelin mesh key > FILE`)
  }
  using made = MeshKey.generate(random)
  await writeOnce(path, made.toText())
  // If two agents start at the same time, the other one has created the key.
  return (await readMeshKey(path)) ?? Promise.reject(meshError(`${path} is gone; try again`))
}

/** Makes this the user's own mesh key. An earlier key is replaced. */
export async function saveMeshKey(key: MeshKey): Promise<void> {
  await writeFileAtomic(meshKeyPath(undefined), utf8Encode(`${key.toText()}\n`))
}

export function parseMeshKey(text: string, where: string): MeshKey {
  const key = MeshKey.fromText(text)
  if (key.ok) return key.value
  throw meshError(
    `${where} is not a mesh key (${key.fault}); copy the complete output of "myelin mesh key"`,
  )
}

/** Undefined if the file does not exist. Throws `NODE_MESH`. */
export async function readMeshKey(path: string): Promise<MeshKey | undefined> {
  try {
    const { mode } = await stat(path)
    if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
      const octal = (mode & 0o777).toString(8)
      throw meshError(
        `other users can read ${path} (mode ${octal}); run: chmod 600 ${shellWord(path)}`,
      )
    }
    // Other users could put their own key here and so take this agent into their mesh.
    const writer = await foreignWriterOf(path)
    if (writer !== undefined)
      throw meshError(`${path} ${writer.problem}; check its content, then run: ${writer.mend}`)
    return parseMeshKey(await readFile(path, 'utf8'), path)
  } catch (cause) {
    if (cause instanceof NodeError) throw cause
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw meshError(
      `cannot read ${path} (${describeError(cause)}); correct the setting mesh.keyFile or the file`,
      cause,
    )
  }
}

/** Never replaces an existing key. */
async function writeOnce(path: string, text: string): Promise<void> {
  try {
    await writeFileOnce(path, utf8Encode(`${text}\n`))
  } catch (cause) {
    const hint = 'name a file for it with --mesh-key, or in mesh.keyFile'
    throw meshError(
      `cannot store the mesh key in ${path} (${describeError(cause)}); ${hint}`,
      cause,
    )
  }
}

function meshError(message: string, cause?: unknown): NodeError {
  return new NodeError('NODE_MESH', message, { cause, kind: 'usage' })
}
