// The views that the agent and its features supply: which are in use, their pages, what they need of the person, and their actions.

import { type Clock, describeError, withDeadline } from '@myelin/base'
import {
  type DashboardView,
  parameterFault,
  plainReason,
  type ViewNeeds,
  type ViewRequest,
} from '@myelin/feature'
import type { Parts } from './feed.ts'
import { needsBytesMax } from './limits.ts'
import { splitPage } from './page-parts.ts'
import type { ListedView, NamedParts, PageSources } from './page-state.ts'
import { tablesView } from './tables-view.ts'

interface NamedView extends ListedView {
  open(): Promise<DashboardView>
}

/** A view that takes longer holds up no other. */
const patienceMs = 5000
/** A look that hangs is given up after this time, so that the next one begins. */
const lookMsMax = 120_000

export class Views {
  readonly #sources: PageSources
  readonly #clock: Clock
  /** The looks whose outcome has not been shown, so that a slow one is not begun again and again. */
  readonly #looks = new Map<string, Promise<unknown>>()

  constructor(sources: PageSources, clock: Clock) {
    this.#sources = sources
    this.#clock = clock
  }

  /** A view that fails is listed, and says why when it is opened. */
  async list(): Promise<readonly ListedView[]> {
    const asking = (await this.#all()).map(async ({ name, title, open }) => {
      const isUsed = this.#patiently(`use of ${name}`, async () => (await open()).isUsed())
      return (await isUsed.catch(() => true)) ? [{ name, title }] : []
    })
    return (await Promise.all(asking)).flat()
  }

  async page(address: string): Promise<Parts> {
    const [, path = '', query = ''] = /^\/([^?]*)\??(.*)$/s.exec(address) ?? []
    const [name, ...rest] = path.split('/').filter(Boolean).map(decodeURIComponent)
    const view = await (await this.#all()).find((one) => one.name === name)?.open()
    const request = {
      path: rest,
      query: Object.fromEntries(new URLSearchParams(query)),
      nameOf: this.#nameOf(),
    }
    const page = view && (await this.#within(lookMsMax, view.page(request)))
    return page === undefined ? { page: null } : splitPage(page)
  }

  /** A view that cannot tell counts as a need, since it may hide others. */
  async needs(): Promise<Pick<NamedParts, 'viewNeeds' | 'viewNeedCount'>> {
    const nameOf = this.#nameOf()
    const asking = (await this.#all()).map(async ({ name, title, open }) => {
      const look = async (): Promise<ViewNeeds> =>
        (await (await open()).needs?.({ nameOf })) ?? { cards: [] }
      const needs = await this.#patiently(`needs of ${name}`, look).catch((error): ViewNeeds => {
        const card = { key: 'unreadable', kind: 'Unknown', tone: 'warning' } as const
        const says = `${title} cannot be read, so something may wait there`
        return {
          cards: [{ ...card, title: says, text: plainReason(describeError(error), nameOf) }],
        }
      })
      return { name, title, ...needs }
    })
    const all = (await Promise.all(asking)).filter(
      (needs) => countOf(needs) + Object.keys(needs.outcomes ?? {}).length > 0,
    )
    return {
      viewNeeds: all.map((needs) => ({ ...needs, ...cut(needs, needsBytesMax / all.length) })),
      viewNeedCount: all.reduce((sum, needs) => sum + countOf(needs), 0),
    }
  }

  /** Resolves with what has happened. */
  async act(
    name: string,
    action: string,
    given: Readonly<Record<string, string>>,
  ): Promise<string> {
    const view = await (await this.#all()).find((one) => one.name === name)?.open()
    if (view?.act === undefined) throw parameterFault(`the view "${name}" has no actions now`)
    try {
      return await view.act(action, given)
    } catch (error) {
      if (error instanceof Error) error.message = plainReason(error.message, this.#nameOf())
      throw error
    } finally {
      this.#looks.delete(`needs of ${name}`)
    }
  }

  async #all(): Promise<readonly NamedView[]> {
    const { supplied, console } = this.#sources
    return ((await supplied?.()) ?? []).map((one) => {
      if ('view' in one) return { name: one.name, title: one.title, open: one.view }
      const view = tablesView({
        title: one.title,
        tables: () => one.tables(this.#nameOf()),
        answer: async (question, text) =>
          (await console?.answerRow?.(one.name, question, text)) ?? false,
      })
      // No name that a program gives its feature can be that of another view.
      return { name: `${one.name}.tables`, title: one.title, open: async () => view }
    })
  }

  async #patiently<Value>(key: string, look: () => Promise<Value>): Promise<Value> {
    const looking = (this.#looks.get(key) ?? this.#within(lookMsMax, look())) as Promise<Value>
    this.#looks.set(key, looking)
    await this.#within(patienceMs, Promise.allSettled([looking]))
    if (this.#looks.get(key) === looking) this.#looks.delete(key)
    return await looking
  }

  #within<Value>(timeoutMs: number, work: Promise<Value>): Promise<Value> {
    return withDeadline(work, { clock: this.#clock, timeoutMs, what: 'reading it' }).catch(
      (error) => {
        throw error?.code === 'BASE_DEADLINE'
          ? new Error(`there is no answer after ${timeoutMs / 1000} s`)
          : error
      },
    )
  }

  #nameOf(): ViewRequest['nameOf'] {
    return this.#sources.names?.() ?? String
  }
}

function countOf({ cards, more = [] }: ViewNeeds): number {
  return more.reduce((sum, { count }) => sum + count, cards.length)
}

/** Leaves out whole cards, since a person must see all of what they decide. */
function cut({ cards, more = [] }: ViewNeeds, bytesMax: number): ViewNeeds {
  let bytes = 0
  const kept = cards.filter((card) => {
    bytes += Buffer.byteLength(JSON.stringify(card))
    return bytes <= bytesMax
  })
  const count = cards.length - kept.length
  return { cards: kept, more: count === 0 ? more : [{ count, label: 'more', to: {} }, ...more] }
}
