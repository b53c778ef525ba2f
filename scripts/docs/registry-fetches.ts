// Finds commands that can fetch a package named `myelin` from a registry. The project holds that name at none of them, so such a
// command would install or run the code of a stranger. It finds command lines, the lists of words in JSON, TOML, YAML and code,
// imports by address, and container images.

/** What stands between two words: spaces, or the punctuation of a list, with the key `args` and the dashes of YAML. */
const gap = String.raw`(?:[\s"',:=[\]\\]|\bargs\b|(?<=\s)-(?=\s))+`
/** These fetch the program that they are to run. */
const runners = [
  'npx(?:\\.cmd)?|pnpx|pnx|bunx|uvx',
  'npm (?:exec|x)|(?:pnpm|yarn) dlx|bun x|pipx run|uv tool run',
]
/** These fetch each package that they are given. */
const installers = [
  '(?:npm|pnpm|bun|yarn(?: global)?)(?: -[\\w-]+)* (?:install|i|add|update|upgrade|up)',
  '(?:pip[\\d.]*|pipx|uv tool) (?:install|download|upgrade|inject)',
  '(?:uv|poetry|pdm|pipenv|conda|mamba|micromamba|cargo) (?:add|install)|uv run --with',
]

/** Other ways to name the package in a registry, each with what to do instead. */
const references: readonly (readonly [RegExp, string])[] = [
  [
    /\b(?:npm:|jsr:@?|(?:unpkg\.com|esm\.sh|esm\.run|jsdelivr\.net\/npm)\/@?)myelin(?![\w-])/g,
    'name a file',
  ],
  [/^(?:[ -]*image:|FROM) ["']?myelin(?![\w/-])/gm, 'write localhost/myelin'],
  [
    /\b(?:docker|podman) (?:run|create|pull)\b.*?(?<!--name|--entrypoint|localhost\/\S+) myelin(?![\w/-]|:\/)/g,
    'write localhost/myelin',
  ],
]

/** With a version, extras or a scope, but not as a part of a path or of a longer name. */
const ownName = /^(?:myelin(?:$|\.$|[@<>~!)])|@myelin\/)/
/** With these, a command takes only what is on the machine. */
const localOptions = new Set(['--no', '--no-install', '--no-index', '--path'])
/** Options of a runner that the program's name follows directly. Any other option may have a value. */
const flags = new Set(['--', '-y', '--yes', '-q', '--quiet'])
/** How far behind a runner the program's name is looked for. A list may have each word on a line of its own. */
const runnerCharsMax = 300

/** Yields each such command of a text, with its line. */
export function* registryFetches(text: string): Generator<string> {
  if (!text.includes('myelin')) return
  for (const { 0: start, index } of text.matchAll(anyOf(runners))) {
    const rest = text.slice(index + start.length, index + start.length + runnerCharsMax)
    if (canFetch(upToProgram(wordsOf(rest))))
      yield `line ${lineAt(text, index)}: "${start}" can fetch myelin from a registry; write npx --no -- myelin, or myelin`
  }
  for (const { 0: start, index } of text.matchAll(anyOf(installers))) {
    const [rest = ''] = /^(?:.*\\\n|.*[,[]\n)*.*/.exec(text.slice(index + start.length)) ?? []
    if (canFetch(wordsOf(rest)))
      yield `line ${lineAt(text, index)}: "${start}" can fetch myelin from a registry; name a file or a folder`
  }
  for (const [reference, hint] of references)
    for (const { 0: found, index } of text.matchAll(reference))
      yield `line ${lineAt(text, index)}: "${found.trim()}" can fetch myelin from a registry; ${hint}`
}

function anyOf(commands: readonly string[]): RegExp {
  return new RegExp(`\\b(?:${commands.join('|').replaceAll(' ', gap)})(?=${gap})`, 'g')
}

/** A command ends with its span of code, at an operator of the shell, or at a comment. */
function wordsOf(text: string): string[] {
  const [command = ''] = text.split(/[`;|&#]/, 1)
  return command.split(new RegExp(gap)).filter((word) => word !== '')
}

/** The words behind the program's name belong to the program. */
function upToProgram(words: readonly string[]): readonly string[] {
  const isOption = (word = '') => word.startsWith('-')
  const isValue = (before = '') => isOption(before) && !flags.has(before)
  const at = words.findIndex(
    (word, index) => ownName.test(word) || !(isOption(word) || isValue(words[index - 1])),
  )
  return words.slice(0, at + 1)
}

function canFetch(words: readonly string[]): boolean {
  return words.some((word) => ownName.test(word)) && !words.some((word) => localOptions.has(word))
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split('\n').length
}
