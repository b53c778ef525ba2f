// TOML 1.0.0. The package smol-toml parses it, but also accepts the additions of TOML 1.1. Other
// readers of the same file refuse those, so they are refused here as well. Tested with the
// toml-test list for 1.0.0.

import { createRequire } from 'node:module'
import {
  accept,
  type ConfigurationText,
  decodeText,
  faultAt,
  oneLine,
  type SyntaxFault,
  type SyntaxResult,
} from './config-syntax.ts'
import { nestingDepthMax } from './limits.ts'

/** Loaded only if a file has to be read, because most programs have none. */
function loadToml(): typeof import('smol-toml') {
  loaded ??= createRequire(import.meta.url)('smol-toml') as typeof import('smol-toml')
  return loaded
}

let loaded: typeof import('smol-toml') | undefined

/** A dynamic import that bundlers can follow, because a program in a single file has no packages beside it. */
export async function prepareToml(): Promise<void> {
  loaded ??= await import('smol-toml')
}

export interface TomlOptions {
  /** Returns all integers as bigint, so that they differ from floats. By default, only integers beyond 2^53 are. */
  readonly integersAsBigInt?: boolean
}

/**
 * Reads a TOML 1.0.0 document. Tables have no prototype; dates and times are Temporal objects
 * (`ZonedDateTime`, `PlainDateTime`, `PlainDate`, `PlainTime`). Never throws.
 */
export function parseToml(
  source: ConfigurationText,
  options: TomlOptions = {},
): SyntaxResult<Record<string, unknown>> {
  const decoded = decodeText(source)
  if (!decoded.ok) return decoded
  const toml = loadToml()
  const text = decoded.value
  try {
    const value = toml.parse(text, {
      integersAsBigInt: options.integersAsBigInt === true ? true : 'asNeeded',
      // Temporal refuses 30 February, which the library's own dates accept.
      useLegacyDate: false,
      maxDepth: nestingDepthMax,
    })
    return findNewerForm(text) ?? accept(value)
  } catch (error) {
    if (error instanceof toml.TomlError) {
      const { line, column } = error
      const detail = oneLine(error.message).replace('Invalid TOML document: ', '')
      const isDuplicate = detail.includes('redefine')
      return {
        ok: false,
        fault: isDuplicate ? 'config_duplicate_key' : 'config_syntax',
        line,
        column,
        detail,
      }
    }
    return { ok: false, fault: 'config_syntax', detail: oneLine(String(error)) }
  }
}

/** The tokens of a document that is known to be well formed: strings, comments, brackets and the rest. */
const tokens =
  /"""(?:\\[\s\S]|[^\\])*?"{3,5}|'''[\s\S]*?'{3,5}|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|#[^\n]*|[{}[\],\n]|[^"'#{}[\],\n]+/g

/** Matches a time without seconds. Offsets (`+08:00`) and the end of a longer time look similar and do not count. */
const timeWithoutSeconds = /(?<![+\-:\d])\d\d:\d\d(?!:)/

/** Finds the additions of TOML 1.1 in a document that was parsed successfully. */
function findNewerForm(text: string): SyntaxFault | undefined {
  const brackets: string[] = []
  let isAfterComma = false
  for (const match of text.matchAll(tokens)) {
    const [token] = match
    const refuse = (detail: string) =>
      faultAt(
        'config_syntax',
        `${detail} (allowed in TOML 1.1, but this is TOML 1.0)`,
        text,
        match.index,
      )
    const isInTable = brackets.at(-1) === '{'
    if (token === '{' || token === '[') brackets.push(token)
    else if (token === '}' || token === ']') {
      if (token === '}' && isAfterComma) return refuse('an inline table ends with a comma')
      brackets.pop()
    } else if (token === '\n' || token.startsWith('#')) {
      // A newline inside a nested array belongs to that array and is allowed.
      if (isInTable) return refuse('an inline table spans several lines')
      continue
    } else if (token.startsWith('"')) {
      if (hasNewerEscape(token)) return refuse('a string has the escape \\x or \\e')
    } else if (!token.startsWith("'") && timeWithoutSeconds.test(token)) {
      return refuse('a time has no seconds')
    }
    if (token.trim() !== '') isAfterComma = token === ','
  }
  return undefined
}

function hasNewerEscape(token: string): boolean {
  for (const [sequence] of token.matchAll(/\\[\s\S]/g)) {
    if (sequence === '\\x' || sequence === '\\e') return true
  }
  return false
}
