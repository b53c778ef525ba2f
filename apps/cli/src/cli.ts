// Turns a command line into an exit code. Only this file prints errors: `myelin: …` with exit code
// 2 for a wrong command line, and `error: CODE: …` with exit code 1 for a failure. With `--json`,
// the error is also a document on the standard output. Stack traces appear only with
// MYELIN_DEBUG=1.

import { MyelinError } from '@myelin/base'
import {
  CliError,
  type Command,
  type CommandContext,
  Output,
  type OutputStream,
  parseCommandLine,
  printable,
} from '@myelin/command'
import { type CliHost, cliHost } from './host.ts'
import { findAmong, ownCommands } from './own-commands.ts'

export interface CliEnvironment {
  readonly stdout: OutputStream
  readonly stderr: OutputStream
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Called when a command first reads its signal. */
  readonly signal: () => AbortSignal
  /** Called before a command runs. */
  readonly begins?: (command: Command<never>) => void
}

/** Runs one command line, without the name of the program. It never rejects. */
export async function runCli(words: readonly string[], around: CliEnvironment): Promise<number> {
  const isJson = hasFlag(words, '--json')
  const { stdout, stderr, environment } = around
  const output = new Output({ stdout, stderr, isJson, environment })
  const context: CommandContext<CliHost> = {
    host: cliHost(environment),
    output,
    environment,
    get signal() {
      return around.signal()
    },
  }
  try {
    return await dispatch(normalise(words), context, around)
  } catch (error) {
    return reportError(error, output, { words, isDebugging: environment.MYELIN_DEBUG === '1' })
  }
}

async function dispatch(
  words: readonly string[],
  context: CommandContext<CliHost>,
  { begins }: CliEnvironment,
): Promise<number> {
  const [first = ''] = words
  if (first === '' || first === '--json') {
    for (const line of await (await import('./help.ts')).shortList()) context.output.note(line)
    return 2
  }
  const found = findAmong(ownCommands, words) ?? (await import('./commands.ts')).findCommand(words)
  if (found === undefined) return await (await import('./usage.ts')).dispatchGroup(words, context)
  const command = await found.entry.load()
  try {
    const line = parseCommandLine(command, found.rest)
    if (line.options.help === true) {
      const { commandHelp, helpDocument } = await import('./help.ts')
      context.output.result(helpDocument(command), () =>
        commandHelp(command, context.output.columns),
      )
      return 0
    }
    begins?.(command)
    return (await command.execute(line, context)) ?? 0
  } catch (error) {
    if (!isUsageError(error)) throw error
    throw await (await import('./usage.ts')).withAdvice(error, command, words)
  }
}

/**
 * Moves options that stand before the command: `--version` and `--help` become commands, and
 * `--json` moves behind.
 */
export function normalise(words: readonly string[]): readonly string[] {
  const [first, ...rest] = words
  if (first === '--version' || first === '-V') return ['version', ...rest]
  if (first === '--help' || first === '-h') return ['help', ...rest]
  if (first === '--json' && rest.length > 0) return normalise([...rest, '--json'])
  return words
}

/** Looks only before `--`, because all words after it are arguments. */
function hasFlag(words: readonly string[], flag: string): boolean {
  const end = words.indexOf('--')
  return (end < 0 ? words : words.slice(0, end)).includes(flag)
}

/** Shows the control characters of an error. Its line breaks and tabs stay, unless they come from `words` of the command line. */
export function errorText(text: string, words: readonly string[] = []): string {
  const shown = (piece: string): string => printable(piece, piece.length)
  return words
    .flatMap((word) => word.split(/[=/]/))
    .filter((name) => /[\n\t]/.test(name))
    .reduce((whole, name) => whole.replaceAll(name, shown), text)
    .replace(/[^\n\t]+/g, shown)
}

function reportError(
  error: unknown,
  output: Output,
  { words, isDebugging }: { readonly words: readonly string[]; readonly isDebugging: boolean },
): number {
  const isUsage = isUsageError(error)
  const { code, message } = codeAndMessage(error)
  if (output.isJson) output.result({ error: { code, message } }, () => [])
  output.note(errorText(isUsage ? `myelin: ${message}` : `error: ${code}: ${message}`, words))
  if (isDebugging && error instanceof Error) output.note(errorText(error.stack ?? '', words))
  return isUsage ? 2 : 1
}

function isUsageError(error: unknown): error is CliError {
  return error instanceof CliError && error.code === 'CLI_USAGE'
}

function codeAndMessage(error: unknown): { readonly code: string; readonly message: string } {
  if (error instanceof MyelinError) return { code: error.code, message: error.message }
  if (!(error instanceof Error)) return { code: 'UNKNOWN', message: String(error) }
  const { code } = error as { readonly code?: unknown }
  const shown = typeof code === 'string' ? code : 'INTERNAL'
  // Messages of system errors begin with their code.
  // biome-ignore lint/plugin: the text is that of Node.js
  const message = error.message.startsWith(`${shown}: `)
    ? error.message.slice(shown.length + 2)
    : error.message
  return { code: shown, message }
}
