// Loads tools of the lab, which only a clone of the repository has. They are found by path and imported by URL, so no
// bundle contains them.

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { CliError } from '@myelin/command'

export const labFolder: string = join(repositoryOf(import.meta.dirname), 'lab')

/** Throws `CLI_INPUT` in an installed package. */
export async function importFromLab<Module>(path: string, command: string): Promise<Module> {
  const file = join(labFolder, path)
  if (!existsSync(file)) {
    const hint = `clone the repository and run "npm run -s myelin -- ${command}" there`
    throw new CliError('CLI_INPUT', `this tool is not part of the installed package; ${hint}`)
  }
  return await import(/* webpackIgnore: true */ /* @vite-ignore */ pathToFileURL(file).href)
}

/** Returns the root of the repository, or `folder` itself outside of one. */
function repositoryOf(folder: string): string {
  for (let place = folder; place !== dirname(place); place = dirname(place)) {
    const path = join(place, 'package.json')
    if (!existsSync(path)) continue
    const { name, workspaces } = JSON.parse(readFileSync(path, 'utf8'))
    if (name === 'myelin' && workspaces !== undefined) return place
  }
  return folder
}
