// Decides from the list of a transfer alone whether its symbolic links stay inside its top folder. Pure.
//
// Only `..` leads outwards. So a target is followed up to its last `..`, through folders and links of
// the transfer, by their exact names, and never above the top. The names after that can only lead
// downwards or to another checked link. They may be missing, form a loop, or be taken for other names
// by a file system that ignores case or normalises Unicode.

import { linkHopsMax } from '../limits.ts'

/** A file has `bytes`, a link has `target`, and a folder has neither. */
interface Listed {
  readonly path: string
  readonly bytes?: number | undefined
  readonly target?: string | undefined
}

export interface LinkFault<One extends Listed> {
  readonly entry: One
  readonly why: string
}

interface Folder {
  readonly parent: Folder | undefined
  readonly names: Map<string, Folder | SymbolicLink>
}

interface SymbolicLink {
  readonly parent: Folder
  readonly steps: string
  /** Remembered, since many links can lead through this one. */
  leadsTo?: Folder
}

const outside = 'it is a link that leads out of the folder'
const unknown = 'it is a link with ".." after a name that is no folder of the transfer'

/** Returns the first link that could lead outside. The entries have passed `pathCheck`. */
export function linkFaultOf<One extends Listed>(
  entries: readonly One[],
): LinkFault<One> | undefined {
  const folders = new Map<string, Folder>()
  const links = new Map<One, SymbolicLink>()
  for (const entry of entries) {
    const { path, bytes, target } = entry
    if (bytes !== undefined) continue
    const slash = path.lastIndexOf('/')
    const parent = slash < 0 ? undefined : folders.get(path.slice(0, slash))
    let node: Folder | SymbolicLink
    if (target === undefined) {
      node = { parent, names: new Map() }
      folders.set(path, node)
    } else {
      if (target.includes('\0')) return { entry, why: 'it is a link without a valid target' }
      // Some file systems take a backslash for a slash.
      if (parent === undefined || /^[/\\]|[/\\]\.\.\\|^\.\.\\|\\\.\.(?:\/|$)/.test(target))
        return { entry, why: outside }
      node = { parent, steps: target }
      links.set(entry, node)
    }
    parent?.names.set(path.slice(slash + 1), node)
  }
  for (const [entry, { parent, steps }] of links) {
    const names = steps.split('/')
    const end = follow(parent, names.slice(0, names.lastIndexOf('..') + 1), 0)
    if (typeof end === 'string') return { entry, why: end }
  }
  return undefined
}

/** Returns the folder that the names lead to, or why there is none. */
function follow(start: Folder, names: readonly string[], hops: number): Folder | string {
  let at = start
  for (const name of names) {
    if (name === '' || name === '.') continue
    const next = name === '..' ? at.parent : at.names.get(name)
    if (next === undefined) return name === '..' ? outside : unknown
    const end = 'steps' in next ? through(next, hops + 1) : next
    if (typeof end === 'string') return end
    at = end
  }
  return at
}

function through(link: SymbolicLink, hops: number): Folder | string {
  if (hops > linkHopsMax) return unknown
  const end = link.leadsTo ?? follow(link.parent, link.steps.split('/'), hops)
  if (typeof end !== 'string') link.leadsTo = end
  return end
}
