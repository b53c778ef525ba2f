// The agent of `myelin init`, when a program elsewhere names its folder or its home.

import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { homeByDefault } from '@myelin/command'
import {
  type ConfigurationRequest,
  type EffectiveConfiguration,
  fileByDefault,
  filesToRead,
  loadEffectiveConfiguration,
} from '../configuration/configuration.ts'

/**
 * The configuration that `myelin up` would have in that folder. Undefined if `named` belongs to no
 * such folder. Files of settings that the request names replace the one of the folder.
 */
export async function loadFolderSettings(
  named: string,
  request: ConfigurationRequest,
): Promise<EffectiveConfiguration | undefined> {
  const { isAgentHome, readConfigurationFile, loadConfiguration, settingRows } = await import(
    '@myelin/node'
  )
  const isHome = isAgentHome(named)
  const folder = isHome ? dirname(resolve(named)) : resolve(named)
  const file = join(folder, fileByDefault)
  const read = existsSync(file) ? await readConfigurationFile(file) : undefined
  const own = read?.ok ? loadConfiguration({ files: [read.value] }) : undefined
  const home = resolve(folder, (own?.ok ? own.value.home : undefined) ?? homeByDefault)
  if (isHome ? home !== resolve(named) : !isAgentHome(home)) return undefined
  const { options, environment } = request
  const flags: Record<string, string | readonly string[] | undefined> = { ...request.flags, home }
  const isReplaced = filesToRead(options.config, environment, true).length > 0
  if (isReplaced || read === undefined)
    return await loadEffectiveConfiguration({ ...request, flags })
  const inFolder = { ...request, options: { ...options, config: [file] }, flags }
  // The paths in the file are relative to its folder, and those of the program to its own.
  const { value, origins } = await loadEffectiveConfiguration(inFolder)
  for (const { path, allowed } of settingRows()) {
    if (allowed !== 'a path' || origins.get(path)?.kind !== 'file') continue
    const at = (group: unknown, name: string) => (group as Record<string, unknown>)[name]
    flags[path] = resolve(folder, path.split('.').reduce(at, value) as string)
  }
  return await loadEffectiveConfiguration(inFolder)
}
