// Where an assistant or a command works: its project, and what its paths mean there.

import { isAbsolute, join, posix } from 'node:path'
import { utf8Length } from '@myelin/base'
import { AssistantError } from '../../errors.ts'
import { type Lease, leasePattern, noProject } from '../../leases.ts'
import { patternBytesMax } from '../../limits.ts'
import { alternativesOf } from '../../path-pattern.ts'
import { pathFault, spelledPaths } from '../../path-spelling.ts'
import { plainLine } from '../../plain-text.ts'
import { isCompleteKey, isSameProject, projectName } from '../../project-key.ts'
import { checkoutAround, realPath } from './checkout.ts'
import {
  absoluteForm,
  basesOf,
  type Folders,
  isAnchored,
  isThere,
  type Location,
  locate,
  placesOf,
} from './path-location.ts'
import type { ProjectReader } from './project-reader.ts'

export type LeaseTarget = Pick<Lease, 'project' | 'pattern'>

export interface WorkplaceWish {
  readonly project?: string | undefined
  readonly folder?: string | undefined
}

/** A client waits for its server to start, so a long history is left for later. */
const startingMs = 1000
const completingMs = 120_000

export class Workplace {
  /** Called when the key has changed, as after the first commit or with a new remote. */
  changed: () => Promise<void> = async () => {}
  readonly #reader: ProjectReader
  readonly #chosen: string
  #at: Folders | undefined
  #key: string

  private constructor(reader: ProjectReader, chosen: string, at: Folders | undefined) {
    this.#reader = reader
    this.#chosen = chosen
    this.#key = chosen
    this.#at = at
  }

  /** Throws `ASSISTANT_STATE` if there is no such folder. */
  static async open(
    reader: ProjectReader,
    wish: WorkplaceWish,
    waitMs: number = startingMs,
  ): Promise<Workplace> {
    const { project = '' } = wish
    const asFolder =
      wish.folder === undefined && isAbsolute(project) ? realPath(project) : undefined
    const folder = wish.folder === undefined ? asFolder : realPath(wish.folder)
    if (wish.folder !== undefined && folder === undefined) {
      const message = `there is no folder ${JSON.stringify(wish.folder.slice(0, 200))}`
      throw new AssistantError('ASSISTANT_STATE', message, { kind: 'usage' })
    }
    const chosen = asFolder === undefined ? plainLine(project) : ''
    const workplace = new Workplace(
      reader,
      chosen,
      folder === undefined ? folder : foldersOf(folder),
    )
    await workplace.refresh(waitMs)
    return workplace
  }

  /** Empty without a project. */
  get key(): string {
    return this.#key
  }

  get folder(): string | undefined {
    return this.#at?.folder
  }

  /** Looks at the repository again. Returns the project of leases. */
  async refresh(waitMs?: number): Promise<string> {
    const { folder } = this
    // A worktree that was removed under its assistant still was one of this project.
    if (folder !== undefined && isThere(folder)) {
      this.#at = foldersOf(folder)
      const options = waitMs === undefined ? { folder } : { folder, waitMs }
      const key = this.#chosen || (await this.#reader.keyOf(this.#at.checkout, options))
      // What git has told once stays true if it fails later.
      const isWorse = this.#key !== '' && isCompleteKey(this.#key) && !isCompleteKey(key)
      if (key !== this.#key && !isWorse) {
        this.#key = key
        await this.changed()
      }
    }
    return this.#key || noProject
  }

  /** Waits for the history that the start has not waited for. */
  async complete(): Promise<void> {
    if (!isCompleteKey(this.#key)) await this.refresh(completingMs)
  }

  /**
   * What a lease on a path or name is about. The first target is in this project. There are more if
   * the files also belong to a submodule, or to the repository around one. Call `refresh` first.
   * Throws `ASSISTANT_LEASE`.
   */
  async targets(written: string): Promise<[LeaseTarget, ...LeaseTarget[]]> {
    const found: LeaseTarget[] = []
    for (const path of spelledPaths(written, (one) => this.#exists(one)))
      found.push(...(await this.#targetsOf(path, written)))
    const targetIn = (project: string) => {
      const patterns = found.filter((one) => one.project === project).map((one) => one.pattern)
      const pattern = joinPatterns([...new Set(patterns)], written)
      if (utf8Length(pattern) <= patternBytesMax) return { project, pattern }
      throw pathFault(
        written,
        `is longer than ${patternBytesMax} bytes from the top; name a folder`,
      )
    }
    const own = this.#key || noProject
    const others = new Set(found.map(({ project }) => project).filter((one) => one !== own))
    return [targetIn(own), ...[...(this.#at === undefined ? [] : others)].map(targetIn)]
  }

  /** The further targets of a pattern that counts from the top. */
  async targetsBeside(pattern: string): Promise<LeaseTarget[]> {
    if (this.#at === undefined) return []
    const targets = await this.targets(`"${this.#at.checkout.top}/${pattern}"`).catch(() => [])
    return targets.slice(1)
  }

  #exists(path: string): boolean {
    const absolute = absoluteForm(path)
    if (absolute !== undefined) return isThere(absolute)
    const bases = this.#at === undefined ? [] : [this.#at.checkout.top, this.#at.folder]
    return bases.some((base) => isThere(join(base, path)))
  }

  async #targetsOf(spelled: string, written: string): Promise<LeaseTarget[]> {
    const at = this.#at
    const isFromTop = isAnchored(spelled, at)
    const path = isFromTop ? spelled.slice(1) : spelled
    const absolute = absoluteForm(path)
    if (/\*\*.*\/\.\.(?:\/|$)/su.test(path)) throw pathFault(written, 'has .. after **')
    if (absolute === undefined && at === undefined) {
      const pattern = leasePattern(posix.normalize(path))
      if (!/^\.\.(?:\/|$)/.test(pattern)) return [{ project: this.#key || noProject, pattern }]
    }
    const bases = at === undefined ? [] : isFromTop ? [at.checkout.top] : basesOf(path, at)
    const locations =
      absolute === undefined ? bases.flatMap((base) => locate(base, path)) : locate('', absolute)
    const found = await Promise.all(locations.map((location) => this.#targetsAt(location)))
    if (found.flat().length > 0) return found.flat()
    const project =
      this.#key === '' ? 'any project of yours' : `the project ${projectName(this.#key)}`
    const top = at === undefined ? '' : ` (${at.checkout.top})`
    throw pathFault(written, `is outside of ${project}; write a path from its top${top}`)
  }

  /** Returns none for a location outside of this project. */
  async #targetsAt(location: Location): Promise<LeaseTarget[]> {
    const own = this.#at?.checkout
    const targets: LeaseTarget[] = []
    for (const { checkout, path } of placesOf(location, own)) {
      const isOwn = own !== undefined && checkout.gitFolder === own.gitFolder
      const key = isOwn ? this.#key : await this.#reader.keyOf(checkout)
      const project = isSameProject(key, this.#key) ? this.#key : key
      // A clone inside the project has the project's files, and is no folder of it.
      if (!targets.some((one) => one.project === project))
        targets.push({ project, pattern: leasePattern(path) })
    }
    return targets.some(({ project }) => project === this.#key) ? targets : []
  }
}

function foldersOf(folder: string): Folders {
  return { folder, checkout: checkoutAround(folder) ?? { top: folder, gitFolder: undefined } }
}

/** Keeps the braces as they were written, if they stand for the same. */
function joinPatterns(patterns: readonly string[], written: string): string {
  const [first = '**', second] = patterns
  if (second === undefined) return first
  const candidates = [leasePattern(written), factored(patterns)]
  const isRight = (one: string) => alternativesOf(one)?.join('\n') === patterns.join('\n')
  const joined = candidates.find(isRight)
  if (joined !== undefined) return joined
  throw pathFault(written, 'can mean too many paths; write one absolute path')
}

/** `src/a.ts` and `src/b.ts` become `src/{a.ts,b.ts}`. */
function factored(patterns: readonly string[]): string {
  const [first = ''] = patterns
  let head = first.slice(0, first.lastIndexOf('/') + 1)
  while (!patterns.every((one) => one.startsWith(head))) head = head.replace(/[^/]*\/$/, '')
  return `${head}{${patterns.map((one) => one.slice(head.length)).join(',')}}`
}
