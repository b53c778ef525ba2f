// myelin config check: checks configuration files and lists all errors at once.

import { defineCommand, usageError } from '@myelin/command'
import { loadConfiguration } from '@myelin/node'
import { configurationError, filesToRead, readFiles } from '../../configuration/configuration.ts'
import { findUnusableAddresses } from '../../configuration/unusable-addresses.ts'

export const configCheck = defineCommand({
  name: 'config check',
  summary: 'Check configuration files and list all errors.',
  details: [
    'Several files are checked together, as they would be loaded: a later file overrides an earlier one.',
  ],
  operands: {
    file: {
      describes: 'TOML, YAML or JSON files (default: those in MYELIN_CONFIG, or myelin.toml).',
      optional: true,
      repeats: true,
    },
  },
  examples: ['myelin config check', 'myelin config check myelin.toml'],
  run: async ({ operands, environment, output }) => {
    const paths = filesToRead(operands.file, environment)
    if (paths.length === 0)
      throw usageError(
        'there is no myelin.toml in this folder; name a file, or create one with "myelin init"',
      )
    const { files, faults } = await readFiles(paths)
    const loaded = loadConfiguration({ files })
    const all = [...faults, ...(loaded.ok ? await findUnusableAddresses(loaded) : loaded.faults)]
    if (all.length > 0 && output.isJson) {
      output.result({ files: paths, ok: false, faults: all }, () => [])
      return 1
    }
    if (all.length > 0) throw await configurationError(all)
    output.result({ files: paths, ok: true, faults: [] }, () => paths.map((path) => `${path}: ok`))
    return 0
  },
})
