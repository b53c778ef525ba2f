// How models spell paths: in quotes, as a URL, with a line number, with the escapes of a shell. This
// takes away what is no part of the path, and refuses what a lease would not protect. Pure.

import { AssistantError } from './errors.ts'
import { alternativesMax } from './limits.ts'
import { alternativesOf } from './path-pattern.ts'

/** Whether a file or folder has exactly this path. Then nothing in it has another meaning. */
export type PathTest = (path: string) => boolean

const notUnderstood: readonly (readonly [RegExp, string])[] = [
  [/^[a-z][a-z\d+.-]+:\/\//i, 'is a URL'],
  [/^!|[?*+@!]\([^)]*\)|\|/, 'has a negation or a group; use *, **, ?, [abc] and {a,b}'],
  [/\{[^{}]*\w\.\.\w[^{}]*\}/, 'has a range in braces; use [0-9] or *'],
  [/^\$[A-Z_]+(?:\/|$)|\$\{|\$\(|%\w+%/, 'has a variable, whose value is not known here'],
  [/^~[^/]/, 'begins with the home of a user; write the whole path'],
  [/^[a-z]:[^/]+\//i, 'has a drive without a slash after it'],
  [/(?:^|\/)(?:\.{3,}|…)(?:\/|$)/, 'leaves out a part; write ** for any folders'],
  [/^\^|\.[*+]\$$|\.\*\/\.\w+\$?$/, 'is a regular expression; use *, **, ?, [abc] and {a,b}'],
]

/**
 * The paths that a text stands for, with forward slashes and without braces. Throws
 * `ASSISTANT_LEASE`.
 */
export function spelledPaths(written: string, exists: PathTest): string[] {
  const quoted = /^(["'`])((?:(?!\1).)+)\1$/su.exec(written.trim())?.[2]
  const whole = withSlashes(fromUrl(quoted ?? written.trim()))
  if (whole === '' && written !== '') throw pathFault(written, 'is empty; write ** for all files')
  if (exists(whole)) return [whole]
  const isMention = whole.startsWith('@') && exists(whole.slice(1).replace(/[/:#].*/su, ''))
  const bare = isMention && !exists(whole.replace(/\/.*/su, '')) ? whole.slice(1) : whole
  if (quoted === undefined && isList(bare, exists)) {
    const mend = 'make a call for each, write {a,b}, or put one path in quotes'
    throw pathFault(written, `looks like several paths; ${mend}`)
  }
  const path = withoutPosition(bare, exists)
  if (exists(path)) return [path]
  const alternatives = alternativesOf(path.replace(/(?<=\{[^}]*), +/gu, ','))
  if (alternatives === undefined)
    throw pathFault(written, `has more than ${alternativesMax} alternatives; name their folder`)
  return alternatives.map((one) => {
    const problem = notUnderstood.find(([spelling]) => spelling.test(one))?.[1]
    if (problem !== undefined) throw pathFault(written, problem)
    const hasBraces = quoted === undefined && /(?<!\{)\{[^{},]*\}(?!\})|\{[^}]*$/u.test(one)
    if (hasBraces && !exists(one.replace(/(\}[^/]*).*/su, '$1')))
      throw pathFault(written, 'has braces without alternatives; write {a,b}, or a name in quotes')
    // `src/**.ts` is meant to reach into folders.
    return one.replace(/(?<=^|\/)\*{2,}(?=[^/*])/g, '**/*').replace(/\*{3,}/g, '**')
  })
}

export function pathFault(written: string, problem: string): AssistantError {
  const message = `${JSON.stringify(written.slice(0, 200))} ${problem}`
  return new AssistantError('ASSISTANT_LEASE', message, { kind: 'usage' })
}

function fromUrl(text: string): string {
  const path = /^file:(?:\/\/(?:localhost)?)?(\/(?!\/).*|[a-z]:.*)$/isu.exec(text)?.[1]
  if (path === undefined || /^file:\/\/(?!\/|localhost\/|[a-z]:)/i.test(text)) return text
  try {
    return decodeURIComponent(path).replace(/^\/(?=[a-z]:)/i, '')
  } catch {
    throw pathFault(text, 'has a wrong % escape')
  }
}

/** A backslash parts folders, unless it can only be an escape, as in `app/\[id\]/my\ page.tsx`. */
function withSlashes(text: string): string {
  return text
    .replace(/^\\\\\?\\/, '')
    .replace(/\\([[({])([^\\/]*)\\([\])}])/g, '$1$2$3')
    .replace(/(?<=\/)\\(?=[$[(])|\\(?= )/g, '')
    .replaceAll('\\', '/')
}

/** Takes away `:12`, `:12:5`, `#L12` or `::test_name` after a file. `port:3000` stays a name. */
function withoutPosition(text: string, exists: PathTest): string {
  const [, file, position] =
    /^(.*?[^/])(:\d[\d:,-]*|#L\d[\dLC-]*| ?\((?:lines? )?\d[\d, -]*\)|(?:::?|#)[^/]*)$/su.exec(
      text,
    ) ?? []
  if (file === undefined || position === undefined) return text
  const isFile = /\.[a-z]\w*$/i.test(file) || (file.includes('/') && /^(?::|#L)\d/.test(position))
  // The folder `db` must not take over the name `db:migrate`.
  return isFile || (exists(file) && /^(?::|#L)\d/.test(position)) ? file : text
}

/** A space may be part of a name, so it parts paths only after one that looks complete. */
function isList(text: string, exists: PathTest): boolean {
  const parts = text.split('/')
  const known = parts.findLastIndex((_, i) => i > 0 && exists(parts.slice(0, i).join('/')))
  const head = known > 0 ? `${parts.slice(0, known).join('/')}/` : ''
  let rest = text.slice(head.length).replace(/(?::\d[\d:,-]*| ?\((?:lines? )?\d[\d, -]*\))$/, '')
  for (let before = ''; before !== rest; ) {
    before = rest
    rest = rest.replace(/\{[^{}]*\}|\[[^[\]"']*\]/gu, '*')
  }
  if (/[,;]|^\[["']|["'`] /.test(rest)) return true
  const words = rest.split(/\s+/u)
  const isComplete = (word: string) => /[*/]$|\.[a-z]\w*(?::\d+)*$/i.test(word)
  if (words.slice(0, -1).some(isComplete)) return true
  if (words.length > 1 && exists(head + words[0])) return true
  return (
    words.length > 1 &&
    words.filter((word) => (word === words[0] ? head + word : word).includes('/')).length > 1
  )
}
