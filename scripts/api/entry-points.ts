// The entry points of the package `myelin`, and the names that each of them exports.

import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

const listFolder = 'runtime/api/src'
const comments = /^ *(?:\/\*[\s\S]*?\*\/|\/\/.*)/gm
const reExports = /^export (type )?\{([^}]*)\} from '(@myelin\/[^']+)'$/gm

export interface EntryPoint {
  /** As programs import it: `myelin/guard/audit`. */
  readonly name: string
  /** From the root of the repository. */
  readonly source: string
}

export interface ExportedName {
  readonly name: string
  /** Nothing of this name exists when a program runs. */
  readonly isType: boolean
  /** The module of a workspace, such as `@myelin/guard/audit`. */
  readonly from: string
}

type Exports = Readonly<Record<string, { readonly '@myelin/source': string }>>

export function entryPoints(root: string): EntryPoint[] {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly exports: Exports
  }
  return Object.entries(exports)
    .map(([key, one]) => ({ name: posix.join('myelin', key), source: one['@myelin/source'] }))
    .sort(byName)
}

/** An entry point is a list in runtime/api that names its exports one by one, and holds nothing else. */
export function* listFaults({ name, source }: EntryPoint, text: string): Generator<string> {
  if (posix.dirname(posix.normalize(source)) !== listFolder)
    yield `${name} must have a list of its own in ${listFolder}, but is ${source}`
  else if (text.replace(comments, '').replace(reExports, '').trim() !== '')
    yield `${source} may only hold lines of the form export { … } from '@myelin/…'`
}

/** Reads the list of an entry point, so nothing has to be built. */
export function exportedNames(path: string): ExportedName[] {
  const source = readFileSync(path, 'utf8').replace(comments, '')
  const names: ExportedName[] = []
  for (const [, type, list = '', from = ''] of source.matchAll(reExports))
    for (const [, ownType, name = ''] of list.matchAll(/(type )?(?:\w+ as )?(\w+)\s*(?:,|$)/g))
      names.push({ name, isType: (type ?? ownType) !== undefined, from })
  return names.sort(byName)
}

/** The module of a workspace from which a list takes most of its names. */
export function mainModuleOf(path: string): string {
  const groups = [...Map.groupBy(exportedNames(path), ({ from }) => from)]
  return groups.sort(([, one], [, other]) => other.length - one.length)[0]?.[0] ?? ''
}

function byName(one: { readonly name: string }, other: { readonly name: string }): number {
  return one.name < other.name ? -1 : 1
}
