// One look at the agent, repeated while pages read it. They share it, and get only the parts that have changed.

import { type Clock, describeError, type Logger, type Timer } from '@myelin/base'

export type Parts = Readonly<Record<string, unknown>>
/** Parts by their names, each as JSON. */
export type Reader = (parts: readonly (readonly [name: string, text: string])[]) => void

export interface FeedParts {
  /** Why its last look has failed is the part `fault:NAME`. */
  readonly name: string
  readonly clock: Clock
  readonly logger: Logger
  /** Without it, the feed looks only at the start and when it is asked. */
  readonly everyMs?: number
  /** A part that is sent although it is the same. */
  readonly repeated?: string
  look(): Promise<Parts>
}

/** A look that was asked for waits this many times as long as the last one took, so that it costs at most 5 % of a core. */
const restFactor = 20
/** The same for a regular look, whose time is mostly spent waiting for the network. */
const regularRestFactor = 4
/** What changes much is looked at less often, for pages behind slow links. */
const bytesPerMsMax = 8
const restMsMin = 1000
const regularRestMsMax = 15_000
/** From then on, pages say that what they show may be old. */
const slowMs = 8000

export class Feed implements Disposable {
  readonly readers = new Set<Reader>()
  readonly #parts: FeedParts
  /** The last text of each part. */
  #told = new Map<string, string>()
  #timer: Timer | undefined
  #restEndMs = 0
  /** The changes since the last rest. */
  #sentBytes = 0
  #isLooking = false
  #isAsked = false
  #isClosed = false
  /** A slow look must not replace a later one. */
  #begun = 0
  #shown = 0

  constructor(parts: FeedParts) {
    this.#parts = parts
    void this.#run()
  }

  add(reader: Reader): void {
    this.readers.add(reader)
    reader([...this.#told])
  }

  /** Looks as soon as the rest after the last look is over. */
  ask(): void {
    if (this.#isAsked) return
    this.#isAsked = true
    if (!this.#isLooking) this.#wait(this.#restEndMs - this.#parts.clock.monotonicMs())
  }

  /** Looks at once, also beside another look. Never rejects. */
  async refresh(): Promise<void> {
    const { name, clock, logger, look } = this.#parts
    const number = ++this.#begun
    const tell = (parts: Parts, fault: string | null): void => {
      if (this.#isClosed || number < this.#shown) return
      this.#shown = number
      this.#tell({ ...parts, [`fault:${name}`]: fault }, { isWhole: fault === null })
    }
    const slow = clock.setTimer(slowMs, () => {
      if (number > this.#shown)
        this.#tell({ [`fault:${name}`]: 'the answer takes long' }, { isWhole: false })
    })
    try {
      tell(await look(), null)
    } catch (error) {
      logger.log('debug', 'page-part-missing', { reason: describeError(error) })
      tell({}, describeError(error))
    } finally {
      slow.cancel()
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.readers.clear()
  }

  async #run(): Promise<void> {
    const { clock, everyMs } = this.#parts
    this.#isLooking = true
    this.#isAsked = false
    const startMs = clock.monotonicMs()
    await this.refresh()
    const endMs = clock.monotonicMs()
    const tookMs = endMs - startMs
    this.#restEndMs = endMs + Math.max(restMsMin, restFactor * tookMs)
    const restMs = Math.max(regularRestFactor * tookMs, this.#sentBytes / bytesPerMsMax)
    this.#sentBytes = 0
    this.#isLooking = false
    if (this.#isAsked) this.#wait(this.#restEndMs - endMs)
    else if (everyMs !== undefined)
      this.#wait(Math.max(everyMs, Math.min(regularRestMsMax, restMs)))
  }

  #wait(delayMs: number): void {
    if (this.#isClosed) return
    this.#timer?.cancel()
    this.#timer = this.#parts.clock.setTimer(Math.max(0, delayMs), () => void this.#run())
  }

  #tell(parts: Parts, { isWhole }: { readonly isWhole: boolean }): void {
    const texts = Object.entries(parts).map(
      ([name, value]) => [name, JSON.stringify(value ?? null)] as const,
    )
    const changed = texts.filter(
      ([name, text]) => name === this.#parts.repeated || this.#told.get(name) !== text,
    )
    this.#told = new Map(isWhole ? texts : [...this.#told, ...texts])
    if (this.#begun > 1) this.#sentBytes += changed.reduce((sum, [, text]) => sum + text.length, 0)
    for (const reader of this.readers) reader(changed)
  }
}
