// Sorts the words of a command line into the options and operands that its command declares.

import { parseArgs } from 'node:util'
import { type Command, type CommandLine, usageLine } from './command.ts'
import { usageError } from './errors.ts'

/** Parses the words of a command line. Throws `CLI_USAGE` with a message that says what is wrong and what to type. */
export function parseCommandLine(command: Command<never>, words: readonly string[]): CommandLine {
  const { tokens } = parseArgs({
    args: [...words],
    options: Object.fromEntries(
      Object.entries(command.options).map(([name, { kind, short }]) => [
        name,
        { type: kind === 'flag' ? 'boolean' : 'string', ...(short && { short }) },
      ]),
    ),
    allowPositionals: true,
    // In strict mode parseArgs reports errors itself, without the name of the command and without suggestions.
    strict: false,
    tokens: true,
  })
  const options: Record<string, string | boolean | string[] | undefined> = emptyOptions(command)
  const positionals: string[] = []
  for (const token of tokens) {
    if (token.kind === 'positional') positionals.push(token.value)
    else if (token.kind === 'option') {
      refuseNegativeNumber(command, words[token.index] as string)
      addOption(command, options, token)
    }
  }
  if (options.help === true) return { options, operands: {} }
  return { options, operands: assignOperands(command, positionals) }
}

/** Flags are false, and repeated options are empty, until they are given. */
function emptyOptions(command: Command<never>): Record<string, boolean | string[] | undefined> {
  return Object.fromEntries(
    Object.entries(command.options).map(([name, { kind, repeats }]) => [
      name,
      kind === 'flag' ? false : repeats ? [] : undefined,
    ]),
  )
}

/** It would be reported as an unknown option, by its first digit alone. */
function refuseNegativeNumber(command: Command<never>, word: string): void {
  if (!/^-\.?\d/.test(word) || Object.keys(command.operands).length === 0) return
  throw usageError(
    `${quoted(word)} looks like an option; write the options, then --, then the number`,
  )
}

interface OptionToken {
  readonly name: string
  readonly rawName: string
  readonly value: string | undefined
  readonly inlineValue: boolean | undefined
}

function addOption(
  command: Command<never>,
  options: Record<string, string | boolean | string[] | undefined>,
  { name, rawName, value, inlineValue }: OptionToken,
): void {
  const spec = Object.hasOwn(command.options, name) ? command.options[name] : undefined
  if (spec === undefined) {
    const known = Object.keys(command.options).map((option) => `--${option}`)
    throw usageError(`unknown option ${quoted(rawName)}`, { name: `--${name}`, known })
  }
  if (spec.kind === 'flag') {
    if (value !== undefined) throw usageError(`${rawName} takes no value; write only ${rawName}`)
    options[name] = true
    return
  }
  const placeholder = spec.value ?? 'VALUE'
  if (value === undefined) {
    throw usageError(`${rawName} needs a value; write ${rawName} ${placeholder}`)
  }
  // `--config --json` is a forgotten value far more often than a file named `--json`.
  if (!inlineValue && value.startsWith('-') && value !== '-') {
    throw usageError(`${rawName} needs a value; write --${name}=${value} if that is the value`)
  }
  const before = options[name]
  if (Array.isArray(before)) before.push(value)
  else if (before === undefined) options[name] = value
  else throw usageError(`${rawName} is given twice; give it once`)
}

function assignOperands(
  command: Command<never>,
  positionals: readonly string[],
): Record<string, string | readonly string[] | undefined> {
  const values: Record<string, string | readonly string[] | undefined> = {}
  let next = 0
  for (const [name, spec] of Object.entries(command.operands)) {
    const word = positionals[next]
    if (word === undefined && !spec.optional) {
      throw usageError(`${name.toUpperCase()} is missing; usage: ${usageLine(command)}`)
    }
    values[name] = spec.repeats ? positionals.slice(next) : word
    next = spec.repeats ? positionals.length : next + 1
  }
  const extra = positionals[next]
  if (extra !== undefined) {
    throw usageError(`unexpected argument ${quoted(extra)}; usage: ${usageLine(command)}`)
  }
  return values
}

function quoted(word: string): string {
  return JSON.stringify(word.slice(0, 80))
}
