// myelin install: installs optional parts beside this copy of Myelin.

import { spawnSync } from 'node:child_process'
import { dirname } from 'node:path'
import { shellWord } from '@myelin/base'
import {
  installedVersion,
  optionalParts,
  type PartName,
  packagesOf,
  versionConflicts,
} from '@myelin/base/optional'
import { alignColumns, CliError, defineCommand, usageError } from '@myelin/command'
import { isInstalled, partNames as known } from '../install/installed-packages.ts'
import { type AddCommand, addCommandFor, myelinOf } from '../install/package-manager.ts'
import { ownManifest, ownManifestPath } from '../own-manifest.ts'

export const install = defineCommand({
  name: 'install',
  summary: 'Install an optional part, such as libp2p or the client of a broker.',
  details: [
    'Runs the package manager of the project that depends on this copy of Myelin, or of the global installation. A package in a version that does not work is replaced. Without a part, it lists all and says which are installed. Restart running agents afterwards.',
  ],
  operands: { part: { optional: true, describes: `One of ${known.join(', ')}.` } },
  options: { 'dry-run': { kind: 'flag', describes: 'Only print the command that would run.' } },
  examples: ['myelin install', 'myelin install nats --dry-run'],
  run: ({ operands: { part }, options, output }) => {
    if (part === undefined) {
      const parts = known.map((name) => ({ name, isInstalled: missingOf(name).length === 0 }))
      output.result({ parts }, () =>
        alignColumns(
          parts.map((one) => [one.name, one.isInstalled ? 'installed' : lackOf(one.name)]),
        ),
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
    const command = commandFor(name, missing)
    for (const one of versionConflicts(name))
      output.note(`this replaces ${one.name} ${one.installed} with ${one.range}`)
    if (!options['dry-run']) run(command, name)
    output.result({ part, isInstalled: !options['dry-run'], ...command }, () => [
      options['dry-run'] ? lineOf(command) : `installed ${part} in ${command.cwd}`,
    ])
    return 0
  },
})

function missingOf(part: PartName): readonly string[] {
  return Object.keys(optionalParts[part]).filter((name) => !isInstalled(name))
}

function lackOf(part: PartName): string {
  const [one] = versionConflicts(part)
  return one === undefined ? 'missing' : `needs ${one.name} ${one.range}, not ${one.installed}`
}

function commandFor(part: PartName, names: readonly string[]): AddCommand {
  const { bundleDependencies } = ownManifest()
  if (bundleDependencies !== undefined)
    throw new CliError('CLI_INPUT', 'this build of Myelin cannot add parts; use the npm package')
  const { cwd, words } = addCommandFor(ownManifestPath(), [
    ...process.argv.slice(1, 2),
    process.cwd(),
  ])
  return { cwd, words: [...words, ...names.map((name) => `${name}@${packagesOf(part)[name]}`)] }
}

function run(command: AddCommand, part: PartName): void {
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
  if (status === 0 && isUsableIn(command.cwd, part)) return
  const why =
    error?.message ??
    (status === 0 ? 'Myelin cannot find the packages' : 'the reason is shown above')
  throw new CliError('CLI_INPUT', `this has failed (${why}): ${lineOf(command)}`)
}

/** Node.js remembers what it could not load, so this looks into the folders. */
function isUsableIn(project: string, part: PartName): boolean {
  const own = myelinOf(project) ?? dirname(ownManifestPath())
  const isThere = (name: string) => installedVersion(name, own) !== undefined
  return Object.keys(optionalParts[part]).every(isThere) && versionConflicts(part, own).length === 0
}

function lineOf({ cwd, words }: AddCommand): string {
  return `cd ${shellWord(cwd)} && ${words.map((word) => shellWord(word)).join(' ')}`
}
