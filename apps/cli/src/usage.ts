// Answers a command line that names no command, or uses one wrongly.

import { nearestName } from '@myelin/base/options'
import {
  type CliError,
  type Command,
  type CommandContext,
  printable,
  type UnknownName,
  usageError,
} from '@myelin/command'
import { subcommandsOf } from './commands.ts'
import { groupList } from './help.ts'
import type { CliHost } from './host.ts'
import { didYouMean, nearestCommands, unknownCommand } from './nearest-command.ts'

/** `myelin config` names a group of commands, not a command. Any other word here is unknown. */
export async function dispatchGroup(
  words: readonly string[],
  context: CommandContext<CliHost>,
): Promise<number> {
  const [first = '', second] = words
  const members = subcommandsOf(first)
  if (members.length > 0 && (second === '--help' || second === '-h')) {
    const lines = await groupList(first, context.output.columns)
    context.output.result({ commands: members.map((name) => `${first} ${name}`) }, () => lines)
    return 0
  }
  if (first.startsWith('-')) {
    throw usageError(`unknown option ${JSON.stringify(printable(first))}; see "myelin help"`)
  }
  if (members.length > 0 && (second === undefined || second.startsWith('-'))) {
    throw usageError(
      `${first} needs a second word: ${members.join(', ')}; see "myelin ${first} --help"`,
    )
  }
  const page = members.length > 0 ? `see "myelin ${first} --help"` : 'see "myelin help"'
  throw usageError(`${await unknownCommand(words)}; ${page}`)
}

/** Adds what may have been meant, and where the help is. */
export async function withAdvice(
  error: CliError,
  command: Command<CliHost>,
  words: readonly string[],
): Promise<CliError> {
  const page = `see "myelin ${command.name} --help"`
  // `swarm cordinate` reaches the command `swarm`, although one below it was meant.
  const mayBeBelow = subcommandsOf(command.name).length > 0 && !words[1]?.startsWith('-')
  const below = mayBeBelow ? await nearestCommands(words) : []
  const hint = didYouMean(below) || meant(error.unknown)
  return usageError(`${command.name}: ${error.message}${hint}; ${page}`)
}

/** Returns `; did you mean …`, or nothing if no name is close. */
function meant(unknown: UnknownName | undefined): string {
  if (unknown === undefined) return ''
  const nearest = nearestName(unknown.name, unknown.known)
  return didYouMean(nearest === undefined ? [] : [nearest])
}
