// The patterns of `file send --exclude`, which mean what the lines of a .gitignore mean
// (https://git-scm.com/docs/gitignore#_pattern_format).

import { posix } from 'node:path'
import { excludedPathsMax } from '../limits.ts'

/** What one pattern has left out. A folder counts once, since it is not read. */
export interface Excluded {
  readonly pattern: string
  count: number
  /** The first few. */
  readonly paths: string[]
}

interface Rule {
  readonly glob: string
  readonly isAnchored: boolean
  readonly isForFolders: boolean
  /** Undefined for a pattern with `!`, which takes things back in. */
  readonly excluded: Excluded | undefined
}

export class Exclusions {
  readonly #rules: readonly Rule[]

  constructor(patterns: readonly string[]) {
    this.#rules = [...new Set(patterns.toReversed())].reverse().map(ruleOf)
  }

  get summary(): Excluded[] {
    return this.#rules.flatMap(({ excluded }) => excluded ?? [])
  }

  /** Says whether a path of the transfer is excluded, and notes it. The last pattern that matches decides. */
  take(path: string, isFolder: () => boolean): boolean {
    if (this.#rules.length === 0) return false
    const inner = masked(path.slice(path.indexOf('/') + 1).normalize('NFC'))
    const name = inner.slice(inner.lastIndexOf('/') + 1)
    const { excluded } =
      this.#rules.findLast(
        ({ glob, isAnchored, isForFolders }) =>
          posix.matchesGlob(isAnchored ? inner : name, glob) && (!isForFolders || isFolder()),
      ) ?? {}
    if (excluded === undefined) return false
    if (excluded.count++ < excludedPathsMax) excluded.paths.push(path)
    return true
  }
}

function ruleOf(pattern: string): Rule {
  const isException = pattern.startsWith('!')
  const whole = pattern.slice(isException ? 1 : 0).normalize('NFC')
  const body = whole.replace(/\/+$/, '')
  const glob = body
    .replace(/^\.?\/+/, '')
    .replace(/\\([*?[])|\\(.)/gs, (_, wild?: string, plain = '') => (wild ? `[${wild}]` : plain))
  return {
    glob: masked(glob),
    isAnchored: body.includes('/'),
    isForFolders: body !== whole,
    excluded: isException ? undefined : { pattern, count: 0, paths: [] },
  }
}

/**
 * Node's wildcards skip names that begin with a dot, and it gives backslashes and parentheses a
 * meaning. Names and patterns get characters of the private use area in their place.
 */
function masked(text: string): string {
  return text.replace(/[.\\()]/g, (one) => String.fromCharCode(0xf700 + one.charCodeAt(0)))
}
