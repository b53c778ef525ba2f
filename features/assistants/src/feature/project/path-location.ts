// Finds out where on the disk a path or pattern points. The parts that exist are followed as the
// system follows them, through links. The rest is kept as it was written.

import { existsSync, lstatSync, readlinkSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, parse, relative, resolve, sep } from 'node:path'
import { isInside } from '@myelin/base/file-rules'
import { foldCase } from '../../path-pattern.ts'
import { type Checkout, checkoutAround, realPath } from './checkout.ts'

/** Where an assistant works. Both are real paths. */
export interface Folders {
  readonly folder: string
  readonly checkout: Checkout
}

export interface Location {
  /** The last real path on the way. */
  readonly real: string
  readonly rest: readonly string[]
}

export interface Place {
  readonly checkout: Checkout
  /** From its top. */
  readonly path: string
}

/** First parts that show a path to be absolute, also if it is one of another machine. */
const systemFolders = /^(?:users|home|volumes|private|workspaces?|mnt|tmp|var|opt|root|srv)$/i
const linksMax = 8

/** The absolute form of a path that begins at a root, a drive or the home. */
export function absoluteForm(path: string): string | undefined {
  if (/^~(?:\/|$)/.test(path)) return `${homedir().replaceAll(sep, '/')}${path.slice(1)}`
  const drive = /^([a-z]):(?:\/|$)/i.exec(path)?.[1]
  // Git Bash writes drives as /c, and WSL mounts them as /mnt/c.
  const isWindows = process.platform === 'win32'
  if (drive !== undefined) return isWindows ? path : `/mnt/${drive.toLowerCase()}/${path.slice(3)}`
  if (!path.startsWith('/')) return undefined
  return isWindows ? path.replace(/^\/([a-z])\//i, '$1:/') : path
}

/** Whether `/src/api` counts from the top, as it would in a `.gitignore`. */
export function isAnchored(path: string, at: Folders | undefined): boolean {
  const first = /^\/([^/]*)/.exec(path)?.[1]
  if (first === undefined || path.startsWith('//')) return false
  if (first === '' || first === '**') return true
  if (existsSync(`/${first}`) || systemFolders.test(first)) return false
  return at === undefined || existsSync(join(at.checkout.top, first)) || !path.includes('/', 1)
}

/** The folders that a relative path may count from. If the disk does not tell which, both do. */
export function basesOf(path: string, { folder, checkout: { top } }: Folders): string[] {
  if (folder === top) return [top]
  const first = path.split('/').find((part) => part !== '.') ?? ''
  const has = (base: string, some: string) => some !== '' && isThere(join(base, some))
  if (first === '..') return [folder]
  if (/^\.(?:\/|$)/.test(path))
    return has(top, first) && !has(folder, path) ? [top, folder] : [folder]
  if (first === '**') return [top]
  // A word may be a name such as `deploy`, which is the same in all folders.
  if (!/[/.*?[]/.test(path)) return has(folder, path) ? [top, folder] : [top]
  if (has(folder, path) && !has(top, path)) return [folder]
  if (has(top, first) === has(folder, first)) return [top, folder]
  return has(top, first) ? [top] : [folder]
}

/**
 * Follows a path from a real folder. A path that ends in a link has two locations: the link and what
 * it points to.
 */
export function locate(base: string, path: string, links = 0): Location[] {
  const { root } = parse(path)
  const parts = path
    .slice(root.length)
    .split('/')
    .filter((part) => part !== '' && part !== '.')
  let real = root === '' ? base : (realPath(root) ?? resolve(root))
  const rest: string[] = []
  for (const [i, part] of parts.entries()) {
    if (part === '..') {
      if (rest.pop() === undefined) real = dirname(real)
      continue
    }
    const entry = rest.length === 0 ? entryIn(real, part) : undefined
    const target = entry === undefined ? undefined : linkTarget(entry)
    if (entry === undefined) rest.push(part)
    else if (target === undefined || links >= linksMax) real = realPath(entry) ?? entry
    else {
      const after = parts.slice(i + 1)
      const behind = locate(real, [target, ...after].join('/'), links + 1)
      const isLast = after.every((one) => one === '**')
      return isLast ? [...behind, { real, rest: parts.slice(i) }] : behind
    }
  }
  return [{ real, rest }]
}

/**
 * The checkouts that a location is in, the innermost first. A file of a submodule is also one of the
 * repository around it, and so is a file of any other repository inside `own`.
 */
export function placesOf({ real, rest }: Location, own: Checkout | undefined): Place[] {
  const checkouts: Checkout[] = []
  for (let next = checkoutAround(real); next !== undefined; next = superprojectOf(next))
    checkouts.push(next)
  const isListed = checkouts.some(({ gitFolder }) => gitFolder === own?.gitFolder)
  if (own !== undefined && !isListed && isInside(own.top, real)) checkouts.push(own)
  return checkouts.map((checkout) => {
    const parts = [...relative(checkout.top, real).split(sep), ...rest]
    return { checkout, path: parts.filter(Boolean).join('/') }
  })
}

/** Git keeps a submodule's git folder inside that of the repository around it. */
function superprojectOf({ top, gitFolder }: Checkout): Checkout | undefined {
  const outer = checkoutAround(dirname(top))
  if (outer?.gitFolder === undefined || outer.gitFolder === gitFolder) return undefined
  return gitFolder !== undefined && isInside(outer.gitFolder, gitFolder) ? outer : undefined
}

/** Also true for a link that leads nowhere. */
export function isThere(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined
  } catch {
    return false
  }
}

/** Linux tells forms of Unicode and cases apart, while leases do not. */
function entryIn(folder: string, name: string): string | undefined {
  const forms = [name, name.normalize('NFC'), name.normalize('NFD'), foldCase(name)]
  return forms.map((form) => join(folder, form)).find(isThere)
}

function linkTarget(path: string): string | undefined {
  try {
    return lstatSync(path).isSymbolicLink() ? readlinkSync(path).replaceAll(sep, '/') : undefined
  } catch {
    return undefined
  }
}
