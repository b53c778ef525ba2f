// Asks git for the facts that identify a repository. It only reads, and never reaches the network.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { type Clock, RecentMap } from '@myelin/base'
import { projectBytesMax } from '../../limits.ts'
import { plainLine, withinBytes } from '../../plain-text.ts'
import { projectKey, remoteAddress } from '../../project-key.ts'
import { type Checkout, checkoutName, gitFolderAt } from './checkout.ts'

interface Repository {
  readonly top: string
  readonly gitFolder: string
}

interface Facts {
  readonly roots: string[]
  readonly remotes: string[]
  readonly places: string[]
  isComplete: boolean
  /** From `git config myelin.project`. */
  chosen?: string | undefined
}

/** Clones of clones are followed this far. */
const originsMax = 3
/** A history that takes longer to walk is walked once while the agent runs. */
const quickWalkMs = 1000
const gitMsMax = 120_000
const configMsMax = 10_000
/** The root commits of such histories, by git folder. */
const walked = new RecentMap<string, string[]>(256)

export class ProjectReader implements Disposable {
  readonly #machine: string
  readonly #clock: Clock
  /** The walks that are in progress. */
  readonly #walks = new Map<string, Promise<string[] | undefined>>()
  readonly #closing = new AbortController()

  /** `machine` tells folders here from those with the same path elsewhere. */
  constructor(machine: string, clock: Clock) {
    this.#machine = machine
    this.#clock = clock
  }

  /**
   * The key of the project in a checkout. If its history takes longer than `waitMs`, the key has no
   * root commits, and a later call has them.
   */
  async keyOf(checkout: Checkout, { folder = checkout.top, waitMs = 5000 } = {}): Promise<string> {
    const { top, gitFolder } = checkout
    // A folder stays the same place when it becomes a repository.
    const places = [gitFolder ?? join(top, '.git')]
    const facts: Facts = { roots: [], remotes: [], places, isComplete: true }
    if (gitFolder !== undefined) await this.#gather(facts, { top, gitFolder }, waitMs)
    if (facts.chosen) return facts.chosen
    const [remote] = facts.remotes
    // A shallow clone may have nothing but this name in common with the repository it is of.
    const origin = facts.roots.length === 0 && remote !== undefined ? [basename(remote)] : []
    const aliases = [...origin, basename(folder), basename(top)]
    return projectKey({ ...facts, name: checkoutName(checkout), aliases, machine: this.#machine })
  }

  [Symbol.dispose](): void {
    this.#closing.abort()
  }

  async #gather(facts: Facts, at: Repository, waitMs: number) {
    const names = String.raw`^(remote\..*\.url|myelin\.project)$`
    const [listed, roots] = await Promise.all([
      this.#git(at.top, ['config', '--local', '-z', '--get-regexp', names], configMsMax),
      this.#rootsWithin(at, waitMs),
    ])
    facts.isComplete &&= listed !== undefined && roots !== undefined
    facts.roots.push(...(roots ?? []))
    const settings = new Map(
      (listed ?? '')
        .split('\0')
        .map((entry) => entry.split('\n', 2) as [string, string | undefined]),
    )
    const chosen = plainLine(settings.get('myelin.project') ?? '').trim()
    if (facts.places.length === 1) facts.chosen = withinBytes(chosen, projectBytesMax)
    const usual = ['remote.origin.url', 'remote.upstream.url'].filter((name) => settings.has(name))
    // Other remotes may be libraries, whose history is merged in.
    const first = [...settings.keys()].filter((name) => name.startsWith('remote.')).slice(0, 1)
    for (const name of usual.length > 0 ? usual : first) {
      const url = settings.get(name) ?? ''
      const address = remoteAddress(url)
      const origin = address === undefined ? localOrigin(url, at.gitFolder) : undefined
      if (address !== undefined) facts.remotes.push(address)
      if (origin === undefined || facts.places.includes(origin)) continue
      if (facts.places.push(origin) <= originsMax)
        await this.#gather(facts, { top: origin, gitFolder: origin }, waitMs)
    }
  }

  async #rootsWithin(at: Repository, waitMs: number) {
    // Where a shallow history ends, git shows commits as roots that are none.
    if (existsSync(join(at.gitFolder, 'shallow'))) return []
    const known = walked.peek(at.gitFolder)
    if (known !== undefined) return known
    const walk = this.#walks.get(at.gitFolder) ?? this.#walk(at)
    this.#walks.set(at.gitFolder, walk)
    const late = Promise.withResolvers<undefined>()
    const timer = this.#clock.setTimer(waitMs, () => late.resolve(undefined))
    try {
      return await Promise.race([walk, late.promise])
    } finally {
      timer.cancel()
    }
  }

  /** All branches count, because the one that is checked out may be an orphan. */
  async #walk({ top, gitFolder }: Repository): Promise<string[] | undefined> {
    const startMs = this.#clock.monotonicMs()
    const tips = ['--ignore-missing', 'HEAD', '--branches', '--remotes=origin', '--']
    const walk = ['rev-list', '--max-parents=0', '--first-parent', '--reverse', ...tips]
    const roots = (await this.#git(top, walk, gitMsMax))?.split('\n').filter(Boolean)
    this.#walks.delete(gitFolder)
    const isSlow = this.#clock.monotonicMs() - startMs > quickWalkMs
    if (isSlow && roots !== undefined && roots.length > 0) walked.take(gitFolder, () => roots)
    return roots
  }

  /** Returns undefined if git is missing or fails. */
  #git(folder: string, words: readonly string[], timeout: number): Promise<string | undefined> {
    // The agent may have been started by a hook, whose variables name another repository.
    const kept = Object.entries(process.env).filter(([name]) => !/^GIT_(?!CONFIG_)/.test(name))
    const env = { ...Object.fromEntries(kept), GIT_NO_LAZY_FETCH: '1', GIT_NO_REPLACE_OBJECTS: '1' }
    const options = { env, timeout, signal: this.#closing.signal, windowsHide: true }
    return new Promise((done) => {
      execFile('git', ['-C', folder, ...words], options, (error, said) => {
        // `git config` ends with 1 if it finds nothing.
        done(error === null || error.code === 1 ? said : undefined)
      })
    })
  }
}

function localOrigin(url: string, gitFolder: string): string | undefined {
  const path = url.replace(/^file:\/\/(?:localhost)?(?:\/(?=[a-z]:))?/i, '')
  return url === '' ? undefined : gitFolderAt(resolve(dirname(gitFolder), path))
}
