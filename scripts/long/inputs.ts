// The inputs of a check: the files whose change can change its result. They come in areas, such as the core, one optional
// package, or a single helper of tests. A file that no rule covers counts as core, and the core is an input of every check.

import { posix } from 'node:path'
import { importedBy } from '../layers/imports.ts'
import { featureNames } from './feature-names.ts'
import { isDocumentation, ReferenceFinder, type References } from './references.ts'

/** `core`, the folder of an optional package, or the path of one file. */
export type Area = string

export const core: Area = 'core'

/** They decide what a test runs with and whether it has passed. Other scripts are inputs of what refers to them. */
const runnerFiles =
  /^scripts\/(?:programs\/versions|test\/(?:batch|build|child|events|host|reporter|skips))\.ts$/
/** It builds the command that tests start, so it is core with all that it imports. */
const bundler = 'scripts/bundle.ts'
const outsideProduct =
  /^(?:\.[\w-]+|deploy|examples|lab|plugins|scripts|sdks)\/|^[^/]+\/[^/]+\/test\/|^(?:\.git\w+|LICENSE|biome\.json|layers\.json|requirements\.ts|ruff\.toml)$/
/** The files of these folders start and load each other by computed names, so whoever needs one of them needs all. */
const wholeFolder =
  /^(?:(?:examples|sdks)\/[^/]+|lab\/(?:attacks|bench|faults|fuzz|networks|trials)\/[^/]+(?=\/))/
/** What a check does with a library, a manifest or another test shows in its own source, not in theirs. */
const unread =
  /^sdks\/[^/]+\/(?:src\/|tests\/test)|(?:package(?:-lock)?|tsconfig|times)\.json$|\.test\.ts$|^requirements\.ts$/
const program = /\.(?:[cm]?[jt]s|py|go|rs|java|[chm]|sh|html|json|toml|ya?ml)$/

export class Inputs {
  readonly #textOf: (path: string) => string
  readonly #finder: ReferenceFinder
  readonly #areas: ReadonlyMap<string, Area>
  readonly #files: ReadonlyMap<Area, readonly string[]>
  readonly #helpers: ReadonlyMap<string | undefined, readonly string[]>
  readonly #dependencies: ReadonlyMap<string, readonly string[]>
  readonly #bundlerFiles = new Set([bundler])
  readonly #references = new Map<string, References>()

  /** `paths` may name files that a change has removed. */
  constructor(paths: readonly string[], textOf: (path: string) => string) {
    this.#textOf = textOf
    this.#finder = new ReferenceFinder(paths)
    this.#dependencies = new Map(featureNames.keys().map((one) => [one, this.#dependenciesOf(one)]))
    for (const path of this.#bundlerFiles)
      for (const imported of importedBy(textOf(path)))
        this.#bundlerFiles.add(posix.join(posix.dirname(path), imported))
    this.#areas = new Map(paths.map((path) => [path, this.#classify(path)]))
    this.#files = Map.groupBy(paths, (path) => this.areaOf(path))
    const helpers = paths.filter((path) => !isTest(path) && !isDocumentation(path))
    this.#helpers = Map.groupBy(
      helpers,
      (path) => wholeFolder.exec(path)?.[0] ?? testFolderOf(path),
    )
  }

  areaOf(path: string): Area {
    return this.#areas.get(path) ?? core
  }

  filesOf(area: Area): readonly string[] {
    return this.#files.get(area) ?? []
  }

  all(): readonly Area[] {
    return [...this.#files.keys()]
  }

  /** Of a check that starts at these files. It does not follow references to the files that `isIgnored` accepts. */
  of(entries: readonly string[], isIgnored?: (path: string) => boolean): ReadonlySet<Area> {
    const areas = new Set<Area>([core])
    const declared = entries.flatMap((entry) => this.#referencesOf(entry).declared)
    const starts = new Set([...entries, ...declared.filter((path) => !isTest(path))])
    const reached = new Set([...starts, ...entries.flatMap((entry) => this.#neighboursOf(entry))])
    for (const path of reached) {
      const area = this.areaOf(path)
      if (area !== path) {
        this.#addPackage(areas, area)
        continue
      }
      areas.add(area)
      const isRead = program.test(path) && !isDocumentation(path)
      if (!isRead || (unread.test(path) && !starts.has(path))) continue
      const { files, packages } = this.#referencesOf(path)
      for (const used of [...packages, packageOf(path)]) this.#addPackage(areas, used)
      for (const file of files) if (!isIgnored?.(file)) reached.add(file)
    }
    const oneOfEach = Map.groupBy(reached, (path) => wholeFolder.exec(path)?.[0]).values()
    for (const [path = ''] of oneOfEach)
      for (const file of this.#neighboursOf(path)) areas.add(file)
    // Tests find the data and programs beside them in more ways than a reader of text can follow.
    for (const entry of entries)
      for (const helper of this.#helpers.get(testFolderOf(entry) ?? '') ?? []) areas.add(helper)
    return areas
  }

  #neighboursOf(path: string): readonly string[] {
    return this.#helpers.get(wholeFolder.exec(path)?.[0] ?? '') ?? []
  }

  #referencesOf(path: string): References {
    return this.#references.getOrInsertComputed(path, () =>
      this.#finder.referencesOf(path, this.#textOf(path)),
    )
  }

  /** With the optional packages that it depends on. The search stops at the core, since `agent` depends on all of them. */
  #addPackage(areas: Set<Area>, folder: string): void {
    if (areas.has(folder) || !featureNames.has(folder)) return
    areas.add(folder)
    for (const other of this.#dependencies.get(folder) ?? []) this.#addPackage(areas, other)
  }

  #dependenciesOf(folder: string): readonly string[] {
    const { dependencies = {} } = JSON.parse(this.#textOf(`${folder}/package.json`) || '{}')
    return [...featureNames.keys()].filter(
      (one) => `@myelin/${posix.basename(one)}` in dependencies,
    )
  }

  #classify(path: string): Area {
    const isOfBundler = this.#bundlerFiles.has(path) && path.startsWith('scripts/')
    if (runnerFiles.test(path) || isOfBundler) return core
    if (isDocumentation(path) || outsideProduct.test(path)) return path
    if (featureNames.has(packageOf(path))) return packageOf(path)
    return path.startsWith('runtime/api/src/') ? this.#publishedPackage(path) : core
  }

  /** A list of published names belongs to the optional package from which it takes them all. */
  #publishedPackage(path: string): Area {
    const names = new Set(this.#textOf(path).match(/(?<= from '@myelin\/)[\w-]+/g))
    const folder = [...featureNames.keys()].find((one) => names.has(posix.basename(one)))
    return names.size === 1 && folder !== undefined ? folder : core
  }
}

function isTest(path: string): boolean {
  return path.endsWith('.test.ts')
}

export function packageOf(path: string): string {
  return path.split('/', 2).join('/')
}

function testFolderOf(path: string): string | undefined {
  return /^(?:[^/]+\/){1,2}test(?=\/)/.exec(path)?.[0]
}
