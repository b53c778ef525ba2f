// Keeps several pages of a job in flight. A reader cannot know where a page will end, so it asks for
// "the next page of this chain", and the keeper remembers the position. After any failure, the reader
// goes on with a plain read from its own position.

import { RecentMap } from '@myelin/base'
import type { Page, PageQuery, PageReader, Position, QueueBackend } from '../backend.ts'
import { jobError } from '../errors.ts'
import { isFullBatch } from '../job-rules.ts'
import { pageChainsMax, pipelinedBatchesMax } from '../limits.ts'
import type { ChainedQuery } from './records.ts'

export interface ReadAheadParts extends Pick<QueueBackend, 'read'> {
  /** Returns the number of a new chain, or undefined if the keeper is too near for one to pay. */
  newChain(): number | undefined
  readNext(query: ChainedQuery, signal: AbortSignal): Promise<Page>
}

interface Chain {
  readonly number: number
  readonly stop: AbortController
  readonly pages: Promise<Page>[]
}

/** The reader's side. Each query has to begin where the last page has ended. */
export class ReadAhead implements PageReader {
  readonly #parts: ReadAheadParts
  #chain: Chain | undefined
  #mayChain = true

  constructor(parts: ReadAheadParts) {
    this.#parts = parts
  }

  async read(query: PageQuery, signal: AbortSignal | undefined): Promise<Page> {
    const fetched = await this.#chain?.pages.shift()?.catch(() => {
      this.#endChain()
      return undefined
    })
    const page = fetched ?? (await this.#parts.read(query, signal))
    if (page.end === undefined && this.#mayChain) this.#askAfter(query.id, page)
    return page
  }

  [Symbol.dispose](): void {
    this.#mayChain = false
    this.#endChain()
  }

  #askAfter(id: string, page: Page): void {
    let from: Position | undefined
    if (this.#chain === undefined) {
      const number = isFullBatch(page.parts) ? this.#parts.newChain() : undefined
      if (number === undefined) return
      this.#chain = { number, stop: new AbortController(), pages: [] }
      from = positionAfter(page)
    }
    const { number: chain, stop, pages } = this.#chain
    for (; pages.length < pipelinedBatchesMax; from = undefined) {
      const next = this.#parts.readNext({ id, from, chain }, stop.signal)
      // It is awaited in its turn.
      next.catch(() => {})
      pages.push(next)
    }
  }

  #endChain(): void {
    this.#chain?.stop.abort()
    this.#chain = undefined
  }
}

/** The keeper's side, for one stream. */
export class PageChains {
  /** Where the page after the last query begins. Undefined once the chain has ended. */
  readonly #chains = new RecentMap<number, { next?: Promise<Position | undefined> }>(pageChainsMax)

  /** `read` calls `sized` before its page waits for the disk, so that the next one need not. */
  async next(
    { id, from: first, chain: number }: ChainedQuery,
    read: (query: PageQuery, sized: (page: Page) => void) => Promise<Page>,
  ): Promise<Page> {
    const chain = this.#chains.take(number, () => ({}))
    const { promise, resolve } = Promise.withResolvers<Position | undefined>()
    const earlier = chain.next
    chain.next = promise
    try {
      const from = first ?? (await earlier)
      if (from === undefined) throw jobError('JOB_UNREACHABLE', 'the chain of pages has ended')
      return await read({ id, from }, (page) => resolve(page.end ? undefined : positionAfter(page)))
    } finally {
      resolve(undefined)
    }
  }
}

function positionAfter({ from, parts }: Page): Position {
  return { fence: from.fence, index: from.index + parts.length }
}
