// The model and the adapters of a stage. The agent starts the stage in another folder, so a path becomes absolute.

import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CliError, linkedPath, printable, usageError } from '@myelin/command'
import type { Environment } from '@myelin/command/processes'

/** A name on Hugging Face, with or without its owner. */
const modelName = /^\w[\w.-]*(?:\/\w[\w.-]*)?$/

/** A folder wins over a name, as it does in Transformers. */
export function findModel(written: string, own: Environment): string {
  const isFolder = written !== '' && statSync(written, { throwIfNoEntry: false })?.isDirectory()
  if (isFolder) return linkedPath(written, own)
  if (modelName.test(written)) return written
  const message = `"${printable(written)}" is neither a folder nor the name of a model on Hugging Face`
  throw new CliError('CLI_INPUT', message)
}

/** Reads each `NAME=FOLDER`. */
export function findAdapters(all: readonly string[], own: Environment): Record<string, string> {
  const adapters = new Map<string, string>()
  for (const written of all) {
    const [, name, folder = ''] = /^(\w[\w.-]{0,63})=(.+)$/s.exec(written) ?? []
    if (name === undefined)
      throw usageError(
        'write --adapter as NAME=FOLDER, with letters, digits, dots or dashes in NAME',
      )
    if (adapters.has(name)) throw usageError(`two adapters have the name ${name}`)
    if (!existsSync(join(folder, 'adapter_config.json')))
      throw new CliError('CLI_INPUT', `"${printable(folder)}" has no adapter_config.json of PEFT`)
    adapters.set(name, linkedPath(folder, own))
  }
  return Object.fromEntries(adapters)
}
