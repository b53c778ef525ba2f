// What the source of a test or tool refers to: the files that it imports, starts or reads, and the packages that it uses.
// This reads text and runs nothing. In doubt it finds too much, which costs only time.

import { posix } from 'node:path'
import { featureNames, listsOfFeatures } from './feature-names.ts'

export interface References {
  readonly files: readonly string[]
  /** Folders of optional packages. */
  readonly packages: readonly string[]
}

const commentLine = /^\s*(?:\/\/|\/\*\*|\* |\*\/|# ).*$/gm
/** A string that could be a path or a pattern of paths, and whether it is joined to the root of the repository. */
const pathLike = /((?:join|resolve)\(root, )?['"`]((?:[\w.@/*{},-]|\$\{[^}'"`]*\})+)(?=['"`])/g
const isProgram = /\.(?:[cm]?[jt]s|py|sh|html)$/
const leadingVariable = /^\$\{[^}]*\}\//
const fixtures = /^@myelin\/fixtures\/(.+)/

/** The manual, and the kept results of benchmarks, from which it takes its figures. */
export function isDocumentation(path: string): boolean {
  return /\.md$|^(?:docs|site|lab\/bench\/results)\//.test(path)
}

export class ReferenceFinder {
  readonly #paths: readonly string[]
  /** Each file alone, and each folder with all files below it. */
  readonly #below = new Map<string, string[]>()
  readonly #found = new Map<string, readonly string[]>()

  constructor(paths: readonly string[]) {
    this.#paths = paths
    for (const path of paths)
      for (let name = path; name !== '.'; name = posix.dirname(name))
        this.#below.getOrInsertComputed(name, () => []).push(path)
  }

  referencesOf(file: string, source: string): References {
    const code = source.replace(commentLine, '')
    const files = [...(isProgram.test(file) ? code : '').matchAll(pathLike)].flatMap(
      ([, root, text = '']) => this.#resolve(text, file, root !== undefined),
    )
    const hasAll = listsOfFeatures.test(code)
    const packages = [...featureNames]
      .filter(([, names]) => hasAll || names.test(code))
      .map(([folder]) => folder)
    return { files: [...new Set(files)], packages }
  }

  #resolve(text: string, file: string, isFromRoot: boolean): readonly string[] {
    const fixture = fixtures.exec(text)?.[1]
    if (fixture !== undefined) return this.#find(`lab/fixtures/${fixture}.ts`)
    const path = text.replace(leadingVariable, '').replace(/\$\{[^}]*\}/g, '*')
    if (!/\w/.test(path)) return []
    // A single word, such as 'site' or 'README.md', mostly names something that the test makes itself.
    const mayBeFromRoot =
      isFromRoot || path === '**/*.md' || (text.includes('/') && !/^(?:\*|\.\.?\/)/.test(path))
    return [
      posix.join(posix.dirname(file), path),
      ...(mayBeFromRoot ? [posix.normalize(path)] : []),
    ]
      .map((one) => one.replace(/\/$/, ''))
      .filter((one) => !file.startsWith(`${one}/`))
      .flatMap((one) => this.#found.getOrInsertComputed(one, () => this.#find(one)))
  }

  #find(pattern: string): readonly string[] {
    const glob = /[*{]/.test(pattern) ? globOf(pattern) : undefined
    const folder = glob ? /^([^*{]*)\//.exec(pattern)?.[1] : pattern
    const below = folder === undefined ? this.#paths : (this.#below.get(folder) ?? [])
    const files = glob ? below.filter((path) => glob.test(path)) : below
    // Whoever names a folder of code does not mean its README.
    const isForDocumentation = isDocumentation(pattern) || isDocumentation(`${pattern}/`)
    return files.filter((file) => isForDocumentation || !isDocumentation(file))
  }
}

/** `path.matchesGlob` compiles its pattern for each path, which would take seconds here. */
function globOf(pattern: string): RegExp {
  const source = pattern.replace(/\*\*\/|\*\*|\{[^{}]*\}|\W/g, (part) => {
    if (part.length > 2 && part.startsWith('{'))
      return `(?:${RegExp.escape(part.slice(1, -1)).replaceAll('\\x2c', '|')})`
    return { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*' }[part] ?? RegExp.escape(part)
  })
  return new RegExp(`^${source}(?:/|$)`)
}
