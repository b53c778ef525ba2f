// The settings of an agent that runs inside another one. It reads no variable, and no file but the one in its own home.

import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { describeFault, settingAt } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import type { Configuration } from '../configuration/config-settings.ts'
import { mergeConfiguration } from '../configuration/configuration.ts'
import { readPlaced } from './own-files.ts'

export interface InnerSources {
  readonly home: string | undefined
  /** Values as typed, by path, for settings that neither the file nor the code has. */
  readonly defaults: Readonly<Record<string, string>>
  readonly code: object
  /** Why the agent cannot have a setting. Undefined if it can. */
  refusalOf(path: string): string | undefined
}

/** Throws `NODE_CONFIGURATION` with all faults at once. */
export async function loadInnerSettings(sources: InnerSources): Promise<Configuration> {
  const { home, defaults, code, refusalOf } = sources
  const folder = home && resolve(home)
  const name = folder && join(folder, 'myelin.toml')
  const file = folder && name ? await readPlaced({ kind: 'file', name, folder }) : undefined
  const unset = Object.entries(defaults).filter(
    ([path]) => settingAt(file?.content, path) === undefined,
  )
  const flags = Object.fromEntries(unset)
  const { value, origins, faults } = mergeConfiguration({ files: file ? [file] : [], flags, code })
  const plain = mergeConfiguration({ flags }).value
  const refusals = [...origins].flatMap(([path, origin]) => {
    const isSet = !isDeepStrictEqual(settingAt(value, path), settingAt(plain, path))
    const refusal = isSet ? refusalOf(path) : undefined
    const source = origin.kind === 'file' ? origin.name : 'the options'
    return refusal === undefined ? [] : [`${refusal}; remove it from ${source}`]
  })
  const all = [
    ...refusals,
    ...[...(file?.faults ?? []), ...faults].map((one) => describeFault(one)),
  ]
  if (all.length === 0) return value
  const message = `the settings have errors: ${all.join('; ')}`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
