// The agent of `myelin init`, when a program elsewhere names its folder instead of its home.

import { join, resolve } from 'node:path'
import { homeByDefault } from '@myelin/command'
import { fileByDefault } from '@myelin/config/plain-home'
import { isAgentHome } from '@myelin/node'

/** The home that `myelin up` would use in that folder, or else `named` itself. */
export async function homeInFolder(named: string): Promise<string> {
  const { HomeRequirements, homeOfFile, readPlaced } = await import('@myelin/agent/requirements')
  if (isAgentHome(named)) return named
  const folder = resolve(named)
  const file = await readPlaced({ kind: 'file', name: join(folder, fileByDefault), folder })
  const home = (file && homeOfFile(file)) ?? join(folder, homeByDefault)
  if (!isAgentHome(home)) return named
  // A home that lies elsewhere may not know the file yet.
  if (file !== undefined) await (await HomeRequirements.read(home)).adopt(file)
  return home
}
