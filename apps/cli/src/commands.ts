// All commands: those of the features, and the others. A command that belongs to no feature runs without this file.

import { builtInFeatures, refuseIfOffInFipsMode } from '@myelin/agent/features'
import type { Command } from '@myelin/command'
import type { CliHost } from './host.ts'
import {
  type CommandEntry,
  type CommandList,
  entriesOf,
  type FoundCommand,
  findAmong,
  ownCommands,
} from './own-commands.ts'

/** The features declare what their commands need of the host, and `CliHost` is all of that. */
export const commands: readonly CommandEntry[] = [
  ...ownCommands,
  ...builtInFeatures.map(commandsOf).flatMap(entriesOf),
]

/** Their help is shown in FIPS mode, too. */
function commandsOf(feature: (typeof builtInFeatures)[number]): CommandList {
  const guarded = (command: Command<CliHost>): Command<CliHost> => ({
    ...command,
    execute: (...input) => {
      refuseIfOffInFipsMode(feature)
      return command.execute(...input)
    },
  })
  const entries = Object.entries((feature.commands ?? {}) as CommandList)
  return Object.fromEntries(entries.map(([name, load]) => [name, () => load().then(guarded)]))
}

/** Summaries of the groups of commands that share a first word. */
export const commandGroups: Readonly<Record<string, string>> = {
  audit: 'The audit log',
  ca: 'Your own certificate authority, for mutual TLS',
  compliance: 'Evidence for auditors',
  config: 'The configuration',
  grants: 'Capabilities of agents, agreed in a cluster',
  mesh: 'The key of your peer-to-peer mesh',
  keys: 'Signing keys in files, an HSM, a TPM or HashiCorp Vault',
  policy: 'Permissions of peers',
  trust: 'Trusted agents',
  ...Object.fromEntries(
    builtInFeatures.flatMap(({ commandGroups: groups = {} }) => Object.entries(groups)),
  ),
}

export function findCommand(words: readonly string[]): FoundCommand | undefined {
  return findAmong(commands, words)
}

/** The second words of a group: `check`, `reload` and `show` for `config`. */
export function subcommandsOf(word: string): string[] {
  return commands
    .filter(({ name }) => name.startsWith(`${word} `))
    .map(({ name }) => name.slice(word.length + 1))
}
