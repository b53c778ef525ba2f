// Says which commands were probably meant by words that name none.

import { printable } from '@myelin/command'
import { firstWordOf } from './command-sections.ts'
import { commands, subcommandsOf } from './commands.ts'

type Nearest = (word: string, known: readonly string[]) => string | undefined

const suggestionsMax = 6
const shownLengthMax = 80

/** Words that other programs have taught people, with ours for the same thing. */
const synonyms: ReadonlyMap<string, readonly string[]> = new Map([
  ['stop', ['down']],
  ['start', ['up']],
  ['run', ['up']],
  ['ls', ['list']],
  ['rm', ['remove']],
  ['delete', ['remove', 'forget']],
])

/** `unknown command "sned"; did you mean "send"`, without the question if nothing is close. */
export async function unknownCommand(words: readonly string[]): Promise<string> {
  const [first = ''] = words
  const wrong = subcommandsOf(first).length > 0 ? words.slice(0, 2).join(' ') : first
  const shown = JSON.stringify(printable(wrong.slice(0, shownLengthMax)))
  return `unknown command ${shown}${didYouMean(await nearestCommands(words))}`
}

export function didYouMean(names: readonly string[]): string {
  const quoted = names.map((name) => `"${name}"`)
  const last = quoted.pop()
  if (last === undefined) return ''
  return `; did you mean ${quoted.length === 0 ? '' : `${quoted.join(', ')} or `}${last}`
}

/** Finds slips of the fingers, words in the wrong order, and a second word without its first. */
export async function nearestCommands([first = '', second = '']: readonly string[]): Promise<
  string[]
> {
  // Loaded only after an error, to keep the start fast.
  const { nearestName } = await import('@myelin/node')
  const nearest: Nearest = (word, known) =>
    synonyms.get(word)?.find((one) => known.includes(one)) ??
    nearestName(word, known) ??
    known.find((one) => word.length >= 3 && one.startsWith(word))
  if (subcommandsOf(first).length > 0) return pairOf(first, second, nearest)
  const [before = '', after = ''] = first.split(/[-:_ ]/)
  const [pair] = [
    ...pairOf(first, second, nearest),
    // An argument may look like a group, as "bob" does like "job".
    ...(firstWords().includes(second) ? pairOf(second, first, nearest) : []),
    ...pairOf(before, after, nearest),
  ]
  if (pair !== undefined) return [pair]
  const meant = [first, ...(synonyms.get(first) ?? [])]
  const alone = [...meant, nearest(first, firstWords()) ?? ''].filter((word) =>
    firstWords().includes(word),
  )
  const members = commands
    .map(({ name }) => name)
    .filter((name) => meant.some((word) => name.endsWith(` ${word}`)))
  return [...new Set([...alone, ...members])].slice(0, suggestionsMax)
}

/** The command of two words that is close to these, if there is one. */
function pairOf(first: string, second: string, nearest: Nearest): string[] {
  const group = nearest(first, firstWords())
  const member = group && second !== '' && nearest(second, subcommandsOf(group))
  return member ? [`${group} ${member}`] : []
}

function firstWords(): string[] {
  return [...new Set(commands.map(({ name }) => firstWordOf(name)))]
}
