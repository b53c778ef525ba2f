// The form of the published scripts: a command with arguments, lines of input, `----`, and the output that is expected.

export interface Command {
  /** The line of the file, from 1. */
  readonly line: number
  readonly name: string
  /** Arguments without a value, such as the number of a node. */
  readonly plain: readonly string[]
  /** Arguments as in `key=value` or `key=(1,2)`. */
  readonly named: ReadonlyMap<string, readonly string[]>
  readonly input: readonly string[]
  readonly expected: readonly string[]
}

const argumentForm = /[\w-]+=\([^)]*\)|\S+/g

export function parseScript(text: string): readonly Command[] {
  const lines = text.split('\n')
  const commands: Command[] = []
  for (let at = 0; at < lines.length; at += 1) {
    const start = lines[at] as string
    if (start.trim() === '' || start.startsWith('#')) continue
    const divider = lines.indexOf('----', at)
    if (divider < 0) break
    // Output with empty lines in it stands between two pairs of dividers.
    const isFenced = lines[divider + 1] === '----'
    const from = divider + (isFenced ? 2 : 1)
    const found = isFenced
      ? lines.findIndex((line, i) => i >= from && line === '----' && lines[i + 1] === '----')
      : lines.indexOf('', divider)
    const end = found < 0 ? lines.length : found
    commands.push({
      line: at + 1,
      ...parseArguments(start),
      input: lines.slice(at + 1, divider),
      expected: lines.slice(from, end),
    })
    at = isFenced ? end + 1 : end
  }
  return commands
}

function parseArguments(line: string): Pick<Command, 'name' | 'plain' | 'named'> {
  const [name = '', ...rest] = line.match(argumentForm) ?? []
  const named = new Map<string, readonly string[]>()
  const plain: string[] = []
  for (const one of rest) {
    const [, key, value] = /^([\w-]+)=\(?([^)]*)\)?$/.exec(one) ?? []
    if (key === undefined || value === undefined) plain.push(one)
    else named.set(key, value === '' ? [] : value.split(',').map((part) => part.trim()))
  }
  return { name, plain, named }
}
