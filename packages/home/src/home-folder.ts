// Which folder is a home, and where one can lie.

import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { NodeError } from '@myelin/feature'
import { homePathBytesMax, newHomePathBytesMax } from './limits.ts'

/** Holds both keys, or none if a provider has the identity key. */
export const keyFileName = 'agent.key'

/** Holds the static key of an agent whose identity key is in a provider. */
export const staticKeyFileName = 'static.key'

export const keyFileNames = [keyFileName, staticKeyFileName] as const

/** True if a folder is the home of an agent, because it holds an agent's key. */
export function isAgentHome(folder: string): boolean {
  return keyFileNames.some((name) => existsSync(join(folder, name)))
}

/** Throws `NODE_HOME` if SQLite could not open the files of a home in this folder. */
export function refuseDeepHome(folder: string): void {
  const bytes = Buffer.byteLength(realPathOf(resolve(folder)))
  const bytesMax = isAgentHome(folder) ? homePathBytesMax : newHomePathBytesMax
  if (process.platform === 'win32' || bytes <= bytesMax) return
  const problem = `the path of the home has ${bytes} bytes, which is too long for SQLite to open the files in it`
  const hint = `choose or move it to a path of at most ${newHomePathBytesMax} bytes`
  throw new NodeError('NODE_HOME', `${problem}; ${hint}`, { kind: 'usage' })
}

/** Throws `NODE_HOME` for the folder of `myelin init`, where a second identity would hide the first. */
export function refuseAgentFolder(folder: string): void {
  const inner = join(folder, '.myelin')
  if (isAgentHome(folder) || !isAgentHome(inner)) return
  const message = `${folder} is the folder of an agent, and its home is ${inner}; name that, or another folder for a new agent`
  throw new NodeError('NODE_HOME', message, { kind: 'usage' })
}

/** SQLite follows links. The end of the path need not exist. */
function realPathOf(path: string): string {
  if (existsSync(path)) return realpathSync(path)
  return dirname(path) === path ? path : join(realPathOf(dirname(path)), basename(path))
}
