// What the open pages show, sent when it changes. All pages share one look at the agent, and each
// message contains only the parts that differ from the one before.

import { conflictsOf, type Lease, type MachineOwner, type Overview } from '@myelin/assistants'
import { type Clock, describeError, type Logger, type MetricFamily, type Timer } from '@myelin/base'
import type { DashboardSection } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type AgentConsole, type ConsoleState, plainState } from './agent-console.ts'

/** Who is connected with whom. */
export interface MeshPicture {
  readonly self: { readonly agent: AgentId; readonly name: string }
  readonly agents: readonly {
    readonly agent: AgentId
    readonly name: string
    readonly state: string
    readonly isConnected: boolean
  }[]
  readonly links: readonly (readonly [AgentId, AgentId])[]
}

/** Long work of an agent in the mesh. */
export interface LongWork {
  readonly agent: AgentId
  readonly name: string
  readonly work: string
  readonly state: string
  readonly detail: string
  /** From 0 to 1. */
  readonly progress: number
  readonly atMs: number
}

export interface PageSources {
  /** Opens the assistants if they are closed. */
  human(): Promise<MachineOwner>
  /** While this is false, a page does not call `human` unless the person acts. The default is true. */
  hasAssistants?(): boolean
  readonly console?: AgentConsole
  /** Asks the other members of the mesh. */
  mesh(): Promise<MeshPicture>
  metrics(): readonly MetricFamily[]
  work(): readonly LongWork[]
  /** The parts of the agent's features. */
  sections?(): Promise<readonly DashboardSection[]>
}

/** The parts of the page, each with its current value. */
export interface PageState extends Omit<Overview, 'nowMs' | 'leases'>, ConsoleState {
  readonly hasAssistants: boolean
  /** `isContested` marks one that overlaps with that of another holder, as after a split of the network. */
  readonly leases: readonly (Lease & { readonly isContested: boolean })[]
  readonly mesh: MeshPicture
  readonly work: readonly LongWork[]
  readonly sections: readonly DashboardSection[]
  /** The sums of all series, by the name of the metric. */
  readonly metrics: Readonly<Record<string, { readonly kind: string; readonly value: number }>>
}

/** Resolves with the parts that it has found, unless it tells them itself. */
type Look = () => Promise<Partial<PageState>> | Promise<void>

interface PageNewsParts {
  readonly sources: PageSources
  readonly clock: Clock
  readonly logger: Logger
}

/** A look waits this many times as long as the last one took, so that pages cost at most 5 % of a core. */
const restFactor = 20
const lookMsMin = 1000
const meshMs = 15_000
const metricsMs = 2000
const sectionsMs = 1000
const consoleMs = 2000
const assistantsMs = 1000
/** Tells a page that the agent is still there. */
const beatMs = 20_000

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

export class PageNews implements Disposable {
  readonly #parts: PageNewsParts
  readonly #readers = new Set<(line: string) => void>()
  /** The last text of each part. */
  readonly #told = new Map<string, string>()
  #opened = new DisposableStack()
  /** A slow look must not replace a later one. */
  #consoleLooks = 0
  #consoleLookTold = 0

  constructor(parts: PageNewsParts) {
    this.#parts = parts
  }

  /** Calls back with lines of JSON: everything first, and then what has changed. */
  read(reader: (line: string) => void): Disposable {
    this.#readers.add(reader)
    if (this.#readers.size === 1) this.#begin()
    else reader(this.#lineOf([...this.#told]))
    return {
      [Symbol.dispose]: () => {
        this.#readers.delete(reader)
        if (this.#readers.size === 0) this.#end()
      },
    }
  }

  /** Called after an action too, so that pages show at once what it has changed. */
  async lookAtConsole(): Promise<void> {
    const { console } = this.#parts.sources
    const opened = this.#opened
    if (console === undefined || this.#readers.size === 0) return
    const look = ++this.#consoleLooks
    const state = await console.look()
    if (opened.disposed || look < this.#consoleLookTold) return
    this.#consoleLookTold = look
    this.#tell(plainState(state))
  }

  [Symbol.dispose](): void {
    this.#readers.clear()
    this.#end()
  }

  #begin(): void {
    const { sources } = this.#parts
    this.#followAssistants()
    this.#repeat(consoleMs, () => this.lookAtConsole())
    this.#repeat(meshMs, async () => ({ mesh: await sources.mesh() }))
    this.#repeat(metricsMs, async () => {
      // The page draws a line through these values, so it needs the equal ones too.
      this.#told.delete('metrics')
      this.#tell({ metrics: totalsOf(sources.metrics()), work: sources.work() })
    })
    this.#repeat(sectionsMs, async () => ({ sections: (await sources.sections?.()) ?? [] }))
    this.#repeat(beatMs, async () => this.#send('{}'))
  }

  /** The assistants may open and end while a page is open. */
  #followAssistants(): void {
    const { sources } = this.#parts
    const opened = this.#opened
    const find = async () => (sources.hasAssistants?.() === false ? undefined : sources.human())
    const look = this.#repeat(undefined, async () => {
      const overview = await (await find())?.overview()
      return overview === undefined ? noAssistants : partsOf(overview)
    })
    let watched: MachineOwner | undefined
    let watching: Disposable | undefined
    opened.defer(() => watching?.[Symbol.dispose]())
    this.#repeat(assistantsMs, async () => {
      const owner = await find()
      if (owner === watched || opened.disposed) return
      watching?.[Symbol.dispose]()
      watched = owner
      watching = owner?.watch(look)
      look()
    })
  }

  #end(): void {
    this.#opened.dispose()
    this.#opened = new DisposableStack()
    this.#told.clear()
  }

  /** Looks at once, then every `everyMs`, and whenever the function that it returns is called. */
  #repeat(everyMs: number | undefined, look: Look): () => void {
    const { clock, logger } = this.#parts
    const opened = this.#opened
    let timer: Timer | undefined
    let isLooking = false
    let isAsked = false
    let restEndMs = 0
    const run = async () => {
      timer = undefined
      isLooking = true
      isAsked = false
      const startMs = clock.monotonicMs()
      try {
        const parts = await look()
        // What no page gets must not count as told.
        if (parts && !opened.disposed) this.#tell(parts)
      } catch (error) {
        logger.log('debug', 'page-part-missing', { reason: describeError(error) })
      }
      const endMs = clock.monotonicMs()
      restEndMs = endMs + Math.max(lookMsMin, restFactor * (endMs - startMs))
      isLooking = false
      if (isAsked) ask()
      else if (everyMs !== undefined) wait(everyMs)
    }
    const wait = (delayMs: number) => {
      if (opened.disposed) return
      timer?.cancel()
      timer = clock.setTimer(delayMs, () => void run())
    }
    const ask = () => {
      if (isAsked && timer !== undefined) return
      isAsked = true
      if (!isLooking) wait(Math.max(0, restEndMs - clock.monotonicMs()))
    }
    opened.defer(() => timer?.cancel())
    void run()
    return ask
  }

  #tell(parts: Partial<PageState>): void {
    const changed = Object.entries(parts)
      .map(([name, value]) => [name, JSON.stringify(value)] as const)
      .filter(([name, text]) => this.#told.get(name) !== text)
    for (const [name, text] of changed) this.#told.set(name, text)
    if (changed.length > 0) this.#send(this.#lineOf(changed))
  }

  #lineOf(parts: readonly (readonly [name: string, text: string])[]): string {
    const nowMs = this.#parts.clock.wallMs()
    return `{${[`"nowMs":${nowMs}`, ...parts.map(([name, text]) => `"${name}":${text}`)].join()}}`
  }

  #send(line: string): void {
    for (const reader of this.#readers) reader(line)
  }
}

function partsOf({ nowMs: _, leases, ...parts }: Overview): Partial<PageState> {
  const marked = leases.map((one) => ({ ...one, isContested: conflictsOf(leases, one).length > 0 }))
  return { ...parts, leases: marked, hasAssistants: true }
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
