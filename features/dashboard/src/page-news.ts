// What the open pages show, sent when it changes. The agent is asked only for what some page reads.

import { isDeepStrictEqual } from 'node:util'
import { conflictsOf, type MachineOwner, type Overview } from '@myelin/assistants'
import type { Clock, Logger, MetricFamily, Timer } from '@myelin/base'
import { plainState } from './agent-console.ts'
import { Feed, type Parts, type Reader } from './feed.ts'
import { graphOf } from './mesh-graph.ts'
import { isOnCard, isPagePart } from './page-parts.ts'
import type { PageSources, PageState, PartName } from './page-state.ts'
import { Views } from './views.ts'

interface PageNewsParts {
  readonly sources: PageSources
  readonly clock: Clock
  readonly logger: Logger
}

export interface Wanted {
  readonly parts: readonly string[]
  /** The address of a page in a view, such as `/jobs/job/ID?from=100`. */
  readonly view?: string | undefined
}

type Covered = Parameters<typeof isOnCard>[1]

const noAssistants = {
  hasAssistants: false,
  owner: '',
  machine: '',
  isApproving: false,
  needs: [],
  assistants: [],
  threads: [],
  leases: [],
  machines: [],
  refused: [],
} satisfies Partial<PageState>

/** The parts of each feed: those that a reader gets who names none, and the others. */
const feedParts = {
  assistants: [Object.keys(noAssistants) as PartName[], ['askers']],
  console: [
    ['self', 'health', 'peers', 'mail'],
    ['checks', 'contacts', 'undelivered', 'troubleCount'],
  ],
  mesh: [['mesh'], []],
  graph: [[], ['graph']],
  metrics: [['metrics', 'work'], []],
  sections: [['sections'], []],
  views: [[], ['views']],
  viewNeeds: [[], ['viewNeeds', 'viewNeedCount']],
} satisfies Record<string, [PartName[], PartName[]]>
type FeedName = keyof typeof feedParts

const usualParts: readonly string[] = Object.values(feedParts).flatMap(([usual]) => usual)
const meshMs = 15_000
const slowPartsMs = 2000
const quickPartsMs = 1000
/** Tells a page that the agent is still there. */
const beatMs = 3000

export class PageNews implements Disposable {
  readonly views: Views
  readonly #parts: PageNewsParts
  /** By their names, and those of pages by their addresses. */
  readonly #feeds = new Map<string, { readonly feed: Feed; readonly opened: DisposableStack }>()
  readonly #readings = new Set<Disposable>()
  /** The checks that the cards of views cover, as of the last look. */
  #covered: Covered = []

  constructor(parts: PageNewsParts) {
    this.#parts = parts
    this.views = new Views(parts.sources, parts.clock)
  }

  /** Calls back with lines of JSON: everything first, and then what has changed. */
  read(write: (line: string) => void, wanted?: Wanted): Disposable {
    const { clock } = this.#parts
    const reading = new DisposableStack()
    const names = new Set(wanted?.parts ?? usualParts)
    const isWanted = (name: string): boolean =>
      names.has(name) || (wanted !== undefined && (isPagePart(name) || name.startsWith('fault:')))
    const reader: Reader = (parts) => {
      const texts = parts
        .filter(([name]) => isWanted(name))
        .map(([name, text]) => `${JSON.stringify(name)}:${text}`)
      if (texts.length > 0) write(`{"nowMs":${clock.wallMs()},${texts.join()}}`)
    }
    const keys = Object.entries(feedParts)
      .filter(([, parts]) => parts.flat().some((part) => names.has(part)))
      .map(([name]) => name)
    if (wanted?.view?.startsWith('/')) keys.push(wanted.view)
    for (const key of keys) reading.use(this.#follow(key, reader))
    let timer: Timer
    const beat = (): void => {
      timer = clock.setTimer(beatMs, () => {
        beat()
        write('{}')
      })
    }
    beat()
    this.#readings.add(reading)
    reading.defer(() => {
      timer.cancel()
      this.#readings.delete(reading)
    })
    return reading
  }

  /** Called after an action, so that pages show at once what it has changed. Never rejects. */
  async refresh(): Promise<void> {
    const changing = [...this.#feeds].filter(([key]) => /^(?:\/|console$|viewNeeds$)/.test(key))
    await Promise.all(changing.map(([, { feed }]) => feed.refresh()))
  }

  [Symbol.dispose](): void {
    for (const reading of this.#readings) reading[Symbol.dispose]()
  }

  #follow(key: string, reader: Reader): Disposable {
    const shared = this.#feeds.get(key) ?? this.#open(key)
    this.#feeds.set(key, shared)
    shared.feed.add(reader)
    return {
      [Symbol.dispose]: () => {
        shared.feed.readers.delete(reader)
        if (shared.feed.readers.size > 0) return
        this.#feeds.delete(key)
        shared.opened.dispose()
      },
    }
  }

  #open(key: string): { feed: Feed; opened: DisposableStack } {
    const { sources, clock, logger } = this.#parts
    const opened = new DisposableStack()
    const name = key.startsWith('/') ? 'page' : (key as FeedName)
    if (name === 'assistants') return { feed: this.#openAssistants(opened), opened }
    const looks: Record<typeof name, readonly [everyMs: number, look: () => Promise<Parts>]> = {
      page: [quickPartsMs, () => this.views.page(key)],
      console: [slowPartsMs, () => consoleParts(sources, this.#covered)],
      mesh: [meshMs, async () => ({ mesh: await sources.mesh() })],
      graph: [meshMs, async () => ({ graph: graphOf(await sources.mesh()) })],
      metrics: [
        slowPartsMs,
        async () => ({ metrics: totalsOf(sources.metrics()), work: sources.work() }),
      ],
      sections: [quickPartsMs, async () => ({ sections: (await sources.sections?.()) ?? [] })],
      views: [slowPartsMs, async () => ({ views: await this.views.list() })],
      viewNeeds: [quickPartsMs, () => this.#needs()],
    }
    const [everyMs, look] = looks[name]
    // The page draws a line through the metrics, so it needs the equal ones too.
    const feed = new Feed({ name, clock, logger, everyMs, look, repeated: 'metrics' })
    return { feed: opened.use(feed), opened }
  }

  async #needs(): Promise<Parts> {
    const needs = await this.views.needs()
    const before = this.#covered
    this.#covered = needs.viewNeeds.flatMap(({ name, checks }) =>
      checks?.length ? { name, checks } : [],
    )
    if (!isDeepStrictEqual(before, this.#covered)) void this.#feeds.get('console')?.feed.refresh()
    return needs
  }

  /** The assistants may open and end while a page is open. */
  #openAssistants(opened: DisposableStack): Feed {
    const { sources, clock, logger } = this.#parts
    const find = async (): Promise<MachineOwner | undefined> =>
      sources.hasAssistants?.() === false ? undefined : sources.human()
    const look = async (): Promise<Parts> => {
      const overview = await (await find())?.overview()
      return overview === undefined ? { ...noAssistants, askers: [] } : assistantParts(overview)
    }
    const feed = opened.use(new Feed({ name: 'assistants', clock, logger, look }))
    let watched: MachineOwner | undefined
    let watching: Disposable | undefined
    opened.defer(() => watching?.[Symbol.dispose]())
    const watch = async (): Promise<Parts> => {
      const owner = await find()
      if (owner === watched || opened.disposed) return {}
      watching?.[Symbol.dispose]()
      watched = owner
      watching = owner?.watch(() => feed.ask())
      feed.ask()
      return {}
    }
    opened.use(new Feed({ name: 'owner', clock, logger, everyMs: quickPartsMs, look: watch }))
    return feed
  }
}

async function consoleParts({ console }: PageSources, covered: Covered): Promise<Parts> {
  if (console === undefined) return {}
  const state = await console.look()
  const { health = [], mail, peers } = state
  const failing = health.filter((line) => line.state !== 'ok' && !isOnCard(line, covered)).length
  const troubleCount = failing + (mail?.deadLetterCount ?? 0)
  return { ...plainState(state), checks: health, undelivered: mail, contacts: peers, troubleCount }
}

function assistantParts({ nowMs: _, leases, ...parts }: Overview): Parts {
  const marked = leases.map((one) => ({ ...one, isContested: conflictsOf(leases, one).length > 0 }))
  const askers = parts.needs?.map(({ id, from }) => ({ id, from }))
  return { ...parts, leases: marked, hasAssistants: true, askers }
}

function totalsOf(families: readonly MetricFamily[]): PageState['metrics'] {
  const totals = families
    .filter(({ kind }) => kind !== 'histogram')
    .map(({ name, kind, samples }) => {
      const value = samples.reduce((sum, sample) => sum + sample.value, 0)
      return [name, { kind, value }] as const
    })
  return Object.fromEntries(totals)
}
