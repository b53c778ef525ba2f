// Reads the command line of Codex: `codex [OPTIONS] [PROMPT]` or `codex [OPTIONS] COMMAND …`.

import type { Ancestor } from '../client/ancestors.ts'

type CommandLine = Pick<Ancestor, 'command' | 'words'>

const program = /(?:^|[\\/])codex(?:-[\w-]+)?(?:\.(?:exe|cmd|js))?$/i
const interpreter = /(?:^|[\\/])(?:node|nodejs|bun|sh|bash|dash|zsh)(?:\.exe)?$/i
/** The options whose value may be the next word. */
const valued = new Set(
  `-c --config -m --model -p --profile -s --sandbox -a --ask-for-approval -C --cd -i --image
   --add-dir --enable --disable --local-provider --remote --remote-auth-token-env`.split(/\s+/),
)

/** Whether the nearest Codex above a hook answers once and ends, as `codex exec` does. */
export function isCodexOneShot(above: readonly CommandLine[]): boolean {
  for (const { command, words } of above) {
    const given = argumentsOfCodex(words ?? splitLine(command))
    if (given === undefined) continue
    const [first, second] = fromFirstOperand(given)
    if (first !== 'review') return first === 'exec' || first === 'e'
    // Where the system has joined the words, this is also how `codex "review the tests"` looks.
    return words !== undefined || second === undefined || second.startsWith('-')
  }
  return false
}

/** Windows keeps the quotes in a command line. The path of a program may have spaces without them. */
function splitLine(command: string): string[] {
  const [, path, rest = command] = /^(\/(?:[^ ]| (?![-/]))*?\/codex)( .*|)$/s.exec(command) ?? []
  const words = Array.from(rest.matchAll(/(?:"[^"]*"|\S)+/g), ([word]) => word.replaceAll('"', ''))
  return path === undefined ? words : [path, ...words]
}

function argumentsOfCodex(words: readonly string[]): readonly string[] | undefined {
  const at = interpreter.test(words[0] ?? '')
    ? words.findIndex((word, index) => index > 0 && !word.startsWith('-'))
    : 0
  const name = words[at] ?? ''
  return program.test(name) ? words.slice(at + 1) : undefined
}

/** After `--` there is only a prompt. */
function fromFirstOperand(words: readonly string[]): readonly string[] {
  for (let at = 0; at < words.length && words[at] !== '--'; at += 1) {
    const word = words[at] as string
    if (!word.startsWith('-')) return words.slice(at)
    if (valued.has(word)) at += 1
  }
  return []
}
