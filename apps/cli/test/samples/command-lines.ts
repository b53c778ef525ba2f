// Finds the lines of a page that call `myelin`, and lets the parser of the command judge them. No command is run.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { blocksOf, lineAt, type Page, proseOf, root } from '@myelin/fixtures/samples/pages'
import type { Command, CommandLine } from '../../../../packages/command/src/command.ts'
import { parseCommandLine } from '../../../../packages/command/src/command-line.ts'
import { normalise } from '../../src/cli.ts'
import { findCommand, subcommandsOf } from '../../src/commands.ts'

export interface Call {
  readonly line: number
  /** The words behind `myelin`. */
  readonly words: readonly string[]
  /** In a sentence, a command may lack its arguments, and the last option its value. */
  readonly isMention: boolean
}

const main = 'apps/cli/src/main.ts'
const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}

/** A word, with what is quoted or substituted in it; a comment; a redirection; or what ends a command. */
const token =
  /#.*|\d?[<>]+&? ?[^\s|;)]+|[|&;()]+| {2,}|(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s|&;()])+/g
/** What can stand before the name of a program: a prompt, a variable, or a program that starts it. */
const lead = /^(?:[\w-]*\$|\w+=.*|exec|npx|sudo|time|--no|--|-y|--yes)$/

export function callsOf(page: Page): Call[] {
  const calls: Call[] = []
  for (const { tag, code, line } of blocksOf(page)) {
    const isShell = tag === 'sh'
    const isTerminal = isShell || tag === '' || tag === 'text'
    for (const { 0: text, index } of code.matchAll(/(?:.*\\\n)*.+/g)) {
      const command = isTerminal ? text : /(?:Needs: |^Exec\w+=|^RUN )(.*)/s.exec(text)?.[1]
      for (const words of callsIn(command ?? '', isShell))
        calls.push({ line: line + lineAt(code, index), words, isMention: false })
      for (const [, span = ''] of text.matchAll(/`(myelin [^`]+)`/g))
        for (const words of callsIn(span, true))
          calls.push({ line: line + lineAt(code, index), words, isMention: true })
    }
  }
  const prose = proseOf(page)
  for (const { 1: span = '', index } of prose.matchAll(/`((?:[^`\n]|\n(?!\n))+)`/g))
    for (const words of span.includes('myelin') || span.includes('npm') ? callsIn(span, true) : [])
      if (words.length > 0) calls.push({ line: lineAt(prose, index), words, isMention: true })
  return calls
}

/** Rejects with what the command would say to these words. */
export async function parseCall({ words: typed, isMention }: Call): Promise<void> {
  const words = normalise(typed.filter((word) => !(isMention && word === '…')))
  const found = findCommand(words)
  if (found === undefined) {
    const [first = '', second = ''] = words
    const isAsked = second === '--help' || (isMention && second === '')
    if (isMention && /^[A-Z]*$/.test(first)) return
    if (isAsked && subcommandsOf(first).length > 0) return
    throw new Error(`unknown command "${words.slice(0, 2).join(' ')}"`)
  }
  const command = await found.entry.load()
  if (!isMention) return requireValues(command, parseCommandLine(command, found.rest))
  const last = found.rest.at(-1) ?? ''
  const value = command.options[last.replace(/^--/, '')]?.kind === 'text' ? ['VALUE'] : []
  const operands = Object.fromEntries(
    Object.entries(command.operands).map(
      ([name, spec]) => [name, { ...spec, optional: true }] as const,
    ),
  )
  requireValues(command, parseCommandLine({ ...command, operands }, [...found.rest, ...value]))
}

/** Commands check these values when they run. A word in capitals stands for any. */
function requireValues(command: Command<never>, { options }: CommandLine): void {
  for (const [name, { values }] of Object.entries(command.options))
    for (const value of [options[name] ?? []].flat())
      if (values !== undefined && /^[a-z][\w-]*$/.test(`${value}`) && !values.includes(`${value}`))
        throw new Error(`--${name} ${value} is not one of ${values.join(', ')}`)
}

/** Outside a shell script, two spaces end a command: an explanation or another command follows. */
function callsIn(text: string, isShell: boolean): string[][] {
  const commands: string[][] = [[]]
  const inner: string[][] = []
  for (const [word] of text.replace(/ *\\?\n */g, ' ').matchAll(token)) {
    const isGap = word.startsWith('  ')
    if (/^(?:#|\d?[<>])/.test(word) || (isGap && isShell)) continue
    if (/^[|&;()]/.test(word) || (isGap && !commands.at(-1)?.at(-1)?.endsWith('$')))
      commands.push([])
    else if (!isGap) commands.at(-1)?.push(word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
    for (const [, command = ''] of word.matchAll(/[$<]\(([^)]*)\)/g))
      inner.push(...callsIn(command, true))
  }
  return [...commands.flatMap(wordsOfCall), ...inner]
}

/** Behind other words than those of `lead`, as in `docker run`, the name counts if a command follows it. */
function wordsOfCall(words: readonly string[]): string[][] {
  const start = words.findIndex((word) => !lead.test(word))
  if (words[start] === 'npm' && words.includes('run')) {
    const [name = '', ...rest] = words.slice(words.indexOf('run') + 1).filter((one) => one !== '-s')
    const script = scripts[name]?.split(' ') ?? []
    if (!script.includes(main)) return []
    // npm keeps the options for itself that stand before `--`.
    const end = rest.includes('--') ? rest.indexOf('--') : rest.length
    const passed = rest.filter((word, at) => at > end || !word.startsWith('-'))
    return [[...script.slice(script.indexOf(main) + 1), ...passed]]
  }
  const at = words.findIndex((word, index) => {
    if (index === start && /^(?:\.\/)?myelin(?:@[\w.]+)?$/.test(word)) return true
    const next = words[index + 1] ?? ''
    const isCommand = findCommand([next]) !== undefined || subcommandsOf(next).length > 0
    return isCommand && (word === main || /(?:^|\/)myelin$/.test(word))
  })
  return at < 0 ? [] : [words.slice(at + 1)]
}
