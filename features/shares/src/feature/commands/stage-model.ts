// The model of a stage. The agent starts the stage in another folder, so a path becomes absolute.

import { statSync } from 'node:fs'
import { CliError, linkedPath, printable } from '@myelin/command'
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
