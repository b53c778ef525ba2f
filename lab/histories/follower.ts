// A program that watches a vault or a cluster, keeps a mirror, and goes on from its stored cursor after a restart.

import { demand, type Play } from './play.ts'
import { fingerprint, scribble } from './samples.ts'

export interface Change {
  readonly kind: string
  readonly key: string
  readonly value?: unknown
  readonly cursor: string
  readonly revision?: number
}

export interface Watching {
  readonly at: number
  readonly prefix: string
  /** Without it, the follower begins at the moment of its call. */
  readonly after?: string | undefined
  /** How long it takes for each change, in ms. */
  readonly pauseMs?: number
  open(options: { prefix: string; after?: string; signal: AbortSignal }): AsyncIterable<Change>
}

export class Follower {
  readonly watching: Watching
  readonly sinceAt: number
  /** When it got its first change. */
  beganAt = Infinity
  /** Values are fingerprints. */
  readonly changes: (Change & { readonly value: string })[] = []
  readonly #play: Play
  readonly #ending = new AbortController()
  #reading: Promise<void>

  constructor(play: Play, watching: Watching) {
    this.#play = play
    this.watching = watching
    this.sinceAt = play.moment()
    this.#reading = this.#read(watching.after).catch(play.fail)
    play.world.started.add(this.#resume)
  }

  get hasReset(): boolean {
    return this.changes.some(({ kind }) => kind === 'reset')
  }

  /** The last change of each key has what `get` gives. After a reset, the mirror has all entries. */
  compare(entries: ReadonlyMap<string, string>): void {
    const mirror = new Map<string, string>()
    for (const { kind, key, value } of this.changes)
      if (kind === 'reset') mirror.clear()
      else if (kind !== 'append') mirror.set(key, value)
    const below = [...entries.keys()].filter((key) => key.startsWith(this.watching.prefix))
    for (const key of [...mirror.keys(), ...(this.hasReset ? below : [])]) {
      const [seen, stored] = [mirror.get(key) ?? 'undefined', entries.get(key) ?? 'undefined']
      demand(seen === stored, 'a watcher ends on another value than get', { key, seen, stored })
    }
  }

  /** A second reader that starts at a stored cursor gets what came after it, or a reset. */
  async replay(entries: ReadonlyMap<string, string>): Promise<void> {
    const from = this.changes.findLastIndex(
      ({ cursor }, i) => cursor !== '' && 2 * i < this.changes.length,
    )
    if (from < 0) return
    const after = this.changes[from]?.cursor
    const again = new Follower(this.#play, { ...this.watching, after, pauseMs: 0 })
    const spell = (changes: readonly Change[]) =>
      changes.map(({ kind, key, value }) => [kind, key, value])
    await this.#play.until(() => {
      const tail = this.changes.slice(from + 1)
      again.compare(entries)
      if (again.hasReset || tail.some(({ kind }) => kind === 'reset')) return
      const [first, second] = [spell(tail), spell(again.changes)]
      const isSame = JSON.stringify(first) === JSON.stringify(second)
      demand(isSame, 'a stored cursor gives other changes', { first, second })
    }, 20_000)
    await again.end()
  }

  async end(): Promise<void> {
    const { world } = this.#play
    world.started.delete(this.#resume)
    this.#ending.abort()
    demand(await world.within(10_000, this.#reading), 'a watcher does not end on its signal')
  }

  readonly #resume = (at: number): void => {
    if (at !== this.watching.at) return
    const before = this.#reading
    const resumed = async () => {
      const hasEnded = await this.#play.world.within(10_000, before)
      demand(hasEnded, 'a watcher does not end with its agent')
      await this.#read(this.changes.at(-1)?.cursor ?? this.watching.after ?? '')
    }
    this.#reading = resumed().catch(this.#play.fail)
  }

  async #read(after: string | undefined): Promise<void> {
    const { at, prefix, pauseMs = 0, open } = this.watching
    const { counts, world } = this.#play
    this.#play.note(at, `changes ${fingerprint(prefix)} after ${fingerprint(after)}`)
    const options = { prefix, signal: this.#ending.signal, ...(after !== undefined && { after }) }
    let isResetDue = after === ''
    for await (const change of open(options)) {
      const { kind, key } = change
      const value = fingerprint(change.value)
      scribble(change.value)
      if (this.changes.length < 60)
        this.#play.note(at, `  sees ${kind} ${fingerprint(key)} ${value}`)
      demand(key.startsWith(prefix), 'a watcher gets a key outside its prefix', { key, prefix })
      demand(!isResetDue || kind === 'reset', 'the empty cursor does not begin with a reset')
      counts[kind === 'reset' && !isResetDue ? 'resets' : 'changes'] += 1
      isResetDue = false
      this.beganAt = Math.min(this.beganAt, this.#play.moment())
      this.changes.push({ ...change, value })
      if (pauseMs > 0 && this.changes.length < 20) await world.sleep(pauseMs)
    }
  }
}
