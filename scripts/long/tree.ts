// The files of a checkout as they are at one moment, with uncommitted changes and without what git ignores.

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { lstatSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'

export class Tree {
  readonly commit: string
  /** From the root, with slashes, in order. */
  readonly paths: readonly string[]
  /** The files that differ from the commit, or that it has and the checkout lacks. */
  readonly uncommitted: readonly string[]
  readonly #root: string
  readonly #stamps: ReadonlyMap<string, string | undefined>
  readonly #contents = new Map<string, Buffer>()

  constructor(root: string) {
    this.#root = root
    this.commit = this.#git('rev-parse', 'HEAD').trim()
    const listed = this.#list('ls-files', '--cached', '--others', '--exclude-standard')
    this.#stamps = new Map(listed.map((path) => [path, this.#stampOf(path)]))
    this.paths = [...this.#stamps].flatMap(([path, stamp]) => (stamp ? [path] : [])).sort()
    for (const path of this.paths) this.#contents.set(path, this.#read(path))
    this.uncommitted = this.#differing(this.commit)
  }

  /** Empty for a file that is not there. */
  textOf(path: string): string {
    return this.#contents.get(path)?.toString() ?? ''
  }

  digestOf(path: string): string {
    const content = this.#contents.get(path)
    return content === undefined ? 'absent' : hash('sha1', content)
  }

  /** What has changed since the checkout branched off from `base`. Undefined if git knows no such commit. */
  changedSince(base: string): readonly string[] | undefined {
    let common: string
    try {
      common = this.#git('merge-base', '--end-of-options', base, 'HEAD').trim()
    } catch {
      return undefined
    }
    return this.#differing(common)
  }

  /** The files that were written or removed since this object was made, even if they have their old content again. */
  touched(): readonly string[] {
    return [...this.#stamps].flatMap(([path, stamp]) => (this.#stampOf(path) === stamp ? [] : path))
  }

  #differing(commit: string): readonly string[] {
    const tracked = this.#list('diff', '--name-only', '--no-renames', commit)
    const added = this.#list('ls-files', '--others', '--exclude-standard')
    return [...new Set([...tracked, ...added])].sort()
  }

  #stampOf(path: string): string | undefined {
    const stats = lstatSync(join(this.#root, path), { throwIfNoEntry: false })
    return stats === undefined || stats.isDirectory() ? undefined : `${stats.mtimeMs} ${stats.size}`
  }

  #read(path: string): Buffer {
    const whole = join(this.#root, path)
    return lstatSync(whole).isSymbolicLink() ? readlinkSync(whole, 'buffer') : readFileSync(whole)
  }

  #list(command: string, ...words: string[]): readonly string[] {
    return this.#git(command, '-z', ...words)
      .split('\0')
      .filter((path) => path !== '')
  }

  #git(...words: string[]): string {
    const maxBuffer = Number.POSITIVE_INFINITY
    return execFileSync('git', words, {
      cwd: this.#root,
      encoding: 'utf8',
      stdio: 'pipe',
      maxBuffer,
    })
  }
}
