// What stands on which page: the names of each entry point by their stability, and the anchor of each declaration. It reads the
// declaration files, so the packages have to be built.

import { globSync, readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { addAnchor } from '../docs/headings.ts'
import { type Declaration, Modules } from './declarations.ts'
import { type EntryPoint, entryPoints, mainModuleOf } from './entry-points.ts'
import { levels, type Stability, stabilityOf } from './stability.ts'

interface Manifest {
  readonly name: string
  readonly exports?: Readonly<Record<string, { readonly types: string }>>
}

export interface Item {
  /** The exported name, which may differ from the declared one. */
  readonly name: string
  readonly declaration: Declaration
  /** Programs cannot create instances of a class whose type alone is exported. */
  readonly isType: boolean
}

export interface Page {
  /** As programs import it: `myelin/guard/audit`. */
  readonly name: string
  /** `myelin-guard-audit.md` */
  readonly file: string
  readonly introduction: string
  readonly items: readonly Item[]
  /** Names that other projects declare, by the package that they come from. */
  readonly foreign: ReadonlyMap<string, readonly string[]>
}

export interface Outline {
  readonly modules: Modules
  readonly pages: readonly Page[]
  /** The best that any entry point says of it. Undefined for what none exports. */
  stabilityOf(declaration: Declaration): Stability | undefined
  /** Where a declaration is described: `myelin-guard.md#judge`. */
  placeOf(declaration: Declaration): string | undefined
  /** What a page shows under one heading, with the anchors. */
  shownOn(page: Page, level: Stability): readonly (Item & { readonly anchor: string })[]
}

/** The order on a page. A type and a constant of one name stand together, as a constant. */
const kinds = [/^function /, /^class /, /^interface /, /^(?:const|let) /, /^type /]

export const keywordsOf = (text: string): string =>
  text.replace(/^(?:export )?(?:declare )?(?:abstract )?/, '')

export function outlineOf(root: string): Outline {
  const modules = new Modules(workspaceEntries(root))
  const pages = entryPoints(root).map((entry) => pageOf(modules, root, entry))
  const best = new Map<string, Stability>()
  for (const level of levels.toReversed())
    for (const { name: entry, items } of pages)
      for (const { name, declaration } of items)
        if (stabilityOf(entry, name) === level) best.set(keyOf(declaration), level)
  const shown = new Map(pages.map((page) => [page, sectionsOf(page, best)]))
  // A declaration is described at the first entry point that exports it, which is `myelin` if that does.
  const places = new Map<string, string>()
  for (const [page, sections] of shown)
    for (const { declaration, anchor } of [...sections.values()].flat())
      if (!places.has(keyOf(declaration))) places.set(keyOf(declaration), `${page.file}#${anchor}`)
  return {
    modules,
    pages,
    stabilityOf: (declaration) => best.get(keyOf(declaration)),
    placeOf: (declaration) => places.get(keyOf(declaration)),
    shownOn: (page, level) => shown.get(page)?.get(level) ?? [],
  }
}

/** The declaration file behind each name by which workspaces import each other, such as `@myelin/guard/audit`. */
function workspaceEntries(root: string): Map<string, string> {
  const entries = new Map<string, string>()
  for (const path of globSync('{packages,features,integrations,runtime}/*/package.json', {
    cwd: root,
  })) {
    const { name, exports = {} } = JSON.parse(readFileSync(join(root, path), 'utf8')) as Manifest
    for (const [key, { types }] of Object.entries(exports))
      entries.set(posix.join(name, key), join(root, dirname(path), types))
  }
  return entries
}

function pageOf(modules: Modules, root: string, { name, source }: EntryPoint): Page {
  const module = modules.at(join(root, source.replace(/\/src\/(.*)\.ts$/, '/dist/$1.d.ts')))
  const items: Item[] = []
  const foreign = new Map<string, string[]>()
  for (const [exported, { isType, from = '' }] of module.exports) {
    const declaration = modules.exported(module, exported)
    const outer = modules.imported(module, from)?.exports.get(exported)?.from ?? ''
    const [origin = 'another project'] = /^(?:@[^/]+\/)?[^/.]+/.exec(outer) ?? []
    if (declaration !== undefined) items.push({ name: exported, declaration, isType })
    else foreign.set(origin, [...(foreign.get(origin) ?? []), exported])
  }
  items.sort(
    (one, other) => kindOf(one) - kindOf(other) || one.name.localeCompare(other.name, 'en'),
  )
  const main = modules.imported(module, mainModuleOf(join(root, source)))
  const introduction = module.comment || (main?.comment ?? '')
  return { name, file: `${name.replaceAll('/', '-')}.md`, introduction, items, foreign }
}

function sectionsOf(
  page: Page,
  best: ReadonlyMap<string, Stability>,
): Map<Stability, (Item & { readonly anchor: string })[]> {
  const anchors = new Set<string>()
  addAnchor(anchors, page.name)
  return new Map(
    levels.map((level) => {
      const items = page.items.filter(({ declaration }) => best.get(keyOf(declaration)) === level)
      if (items.length > 0) addAnchor(anchors, level)
      return [level, items.map((item) => ({ ...item, anchor: addAnchor(anchors, item.name) }))]
    }),
  )
}

function kindOf({ declaration: { statements } }: Item): number {
  return kinds.findIndex((kind) => statements.some(({ text }) => kind.test(keywordsOf(text))))
}

const keyOf = ({ module, name }: Declaration): string => `${module.path}#${name}`
