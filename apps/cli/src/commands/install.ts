// myelin install: installs optional parts beside this copy of Myelin.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import { alignColumns, CliError, defineCommand, usageError } from '@myelin/command'
import { isInstalled, optionalParts, type PartName } from '../install/optional-parts.ts'
import { type AddCommand, addCommandFor } from '../install/package-manager.ts'
import { ownManifest, ownManifestPath } from '../own-version.ts'

const known = Object.keys(optionalParts) as PartName[]

export const install = defineCommand({
  name: 'install',
  summary: 'Install an optional part, such as libp2p or the client of a broker.',
  details: [
    'Runs the package manager of the project that contains this copy of Myelin, or npm for a global installation. Without a part, it lists all and says which are installed. Restart running agents afterwards.',
  ],
  operands: { part: { optional: true, describes: `One of ${known.join(', ')}.` } },
  options: { 'dry-run': { kind: 'flag', describes: 'Only print the command that would run.' } },
  examples: ['myelin install', 'myelin install nats --dry-run'],
  run: ({ operands: { part }, options, output }) => {
    if (part === undefined) {
      const parts = known.map((name) => ({ name, isInstalled: missingOf(name).length === 0 }))
      output.result({ parts }, () =>
        alignColumns(parts.map((one) => [one.name, one.isInstalled ? 'installed' : 'missing'])),
      )
      return 0
    }
    const name = known.find((one) => one === part)
    if (name === undefined)
      throw usageError(`there is no such part; choose from ${known.join(', ')}`, {
        name: part,
        known,
      })
    const missing = missingOf(name)
    if (missing.length === 0) {
      output.result({ part, isInstalled: true }, () => [`${part} is installed already`])
      return 0
    }
    const command = commandFor(missing)
    if (!options['dry-run']) run(command, missing)
    output.result({ part, isInstalled: !options['dry-run'], ...command }, () => [
      options['dry-run'] ? lineOf(command) : `installed ${part} in ${command.cwd}`,
    ])
    return 0
  },
})

function missingOf(part: PartName): readonly string[] {
  return optionalParts[part].filter((name) => !isInstalled(name))
}

function commandFor(names: readonly string[]): AddCommand {
  const { bundleDependencies, peerDependencies = {} } = ownManifest()
  if (bundleDependencies !== undefined)
    throw new CliError('CLI_INPUT', 'this build of Myelin cannot add parts; use the npm package')
  const { cwd, words } = addCommandFor(ownManifestPath())
  return { cwd, words: [...words, ...names.map((name) => `${name}@${peerDependencies[name]}`)] }
}

function run(command: AddCommand, names: readonly string[]): void {
  const [program, ...words] = command.words
  const options = { cwd: command.cwd, stdio: ['ignore', 2, 2] as ['ignore', 2, 2] }
  // On Windows, package managers are scripts, and the shell takes ^ for an escape outside of quotes.
  const { status, error } =
    process.platform === 'win32'
      ? spawnSync([program, ...words.map((word) => `"${word}"`)].join(' '), {
          ...options,
          shell: true,
        })
      : spawnSync(program, words, options)
  if (status === 0 && names.every(isBeside)) return
  const why =
    error?.message ??
    (status === 0 ? 'Myelin cannot find the packages' : 'the reason is shown above')
  throw new CliError('CLI_INPUT', `this has failed (${why}): ${lineOf(command)}`)
}

/** Node.js remembers what it could not load, so this looks into the folders. */
function isBeside(name: string): boolean {
  const folders = createRequire(ownManifestPath()).resolve.paths(name) ?? []
  return folders.some((folder) => existsSync(join(folder, name, 'package.json')))
}

function lineOf({ cwd, words }: AddCommand): string {
  return `cd ${shellWord(cwd)} && ${words.map((word) => shellWord(word)).join(' ')}`
}
