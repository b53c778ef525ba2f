// Flows over the control socket, whose calls have one answer each: `follow` begins one, and the
// caller asks for its values page by page. So a method is never more than a page ahead of its reader.

import { type Clock, kib } from '@myelin/base'
import { anyObject, count as flow, isPlainObject, where } from '@myelin/base/check'
import { exactNumber } from '@myelin/wire/values'
import { parameterFault } from '../control/faults.ts'
import type { MethodSchemas } from '../control/methods.ts'
import { shortText } from '../control/parameters.ts'
import { type Begun, begin } from './flow.ts'
import { toJsonForm } from './json-form.ts'

interface Numbered {
  /** The caller chooses it, so that it can close a flow that has not begun yet. */
  readonly flow: number
}

interface Page {
  readonly items: readonly unknown[]
  readonly isLast: boolean
}

export interface FlowMethods {
  follow: {
    params: Numbered & { readonly method: string; readonly params: object }
    result: object
  }
  'follow-next': { params: Numbered; result: Page }
  'follow-close': { params: Numbered; result: object }
}

interface OpenFlow {
  readonly stop: AbortController
  values?: Begun
  /** A read that no page has had room or time for. */
  pending?: Promise<IteratorResult<unknown>> | undefined
}

/** Flows of one connection. Each may have a call in progress, and `follow-close` needs room beside them. */
const flowsMax = 16
/** Characters of JSON in a page with several values. */
const pageLengthMax = 256 * kib
/** Only large numbers and -0 need a reviver, which makes parsing several times slower. */
const mayBeInexact = /\d{16}|\de\+?\d\d|-0\b/i

export const flowSchemas: MethodSchemas<FlowMethods> = {
  follow: {
    flow,
    method: shortText,
    params: where(anyObject, isPlainObject),
  },
  'follow-next': { flow },
  'follow-close': { flow },
}

/** The flows of one connection, at the agent. */
export class FlowPages {
  readonly #clock: Clock
  readonly #flows = new Map<number, OpenFlow>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async open(number: number, run: (signal: AbortSignal) => Promise<unknown>): Promise<object> {
    if (this.#flows.has(number)) throw parameterFault(`the flow ${number} is open already`)
    if (this.#flows.size >= flowsMax)
      throw parameterFault(`a connection can follow at most ${flowsMax} methods at once`)
    const open: OpenFlow = { stop: new AbortController() }
    this.#flows.set(number, open)
    try {
      open.values = await begin(open.stop.signal, run)
      return {}
    } catch (error) {
      this.#end(number, open)
      throw error
    }
  }

  /** Waits for one value, and adds those that are ready. */
  async next(number: number): Promise<Page> {
    const open = this.#flows.get(number)
    if (open?.values === undefined) throw parameterFault(`the flow ${number} is not open`)
    const items: unknown[] = []
    const late = Promise.withResolvers<undefined>()
    try {
      for (let length = 0; length < pageLengthMax; open.pending = undefined) {
        open.pending ??= open.values.next()
        const read = await Promise.race([open.pending, late.promise])
        if (read === undefined) break
        if (read.done === true) {
          this.#end(number, open)
          return { items, isLast: true }
        }
        const text = JSON.stringify(toJsonForm(read.value) ?? null)
        length += text.length + 1
        if (items.length === 0) this.#clock.setTimer(0, () => late.resolve(undefined))
        else if (length > pageLengthMax) break
        // It is a copy, because the method may change the value before the page is written.
        items.push(JSON.parse(text, mayBeInexact.test(text) ? withExactNumbers : undefined))
      }
    } catch (error) {
      // The next call hears of the failure, after these values.
      if (items.length > 0) return { items, isLast: false }
      this.#end(number, open)
      throw error
    }
    return { items, isLast: false }
  }

  close(number: number, reason?: unknown): object {
    this.#flows.get(number)?.stop.abort(reason)
    this.#flows.delete(number)
    return {}
  }

  closeAll(reason: unknown): void {
    for (const number of this.#flows.keys()) this.close(number, reason)
  }

  /** The caller may have closed the flow, and given its number to another. */
  #end(number: number, open: OpenFlow): void {
    if (this.#flows.get(number) === open) this.close(number)
  }
}

type Call = <Method extends keyof FlowMethods>(
  method: Method,
  params: FlowMethods[Method]['params'],
  options?: { readonly signal?: AbortSignal | undefined },
) => Promise<FlowMethods[Method]['result']>

/** The caller's side. Resolves when the method has begun. */
export function followPages(
  call: Call,
  asked: FlowMethods['follow']['params'],
  given: AbortSignal | undefined,
): Promise<Begun> {
  const numbered = { flow: asked.flow }
  return begin(given, async (signal) => {
    signal.addEventListener('abort', () => void call('follow-close', numbered).catch(() => {}))
    await call('follow', asked, { signal })
    return (async function* () {
      for (let page: Page | undefined; page?.isLast !== true; ) {
        page = await call('follow-next', numbered, { signal })
        yield* page.items
      }
    })()
  })
}

/** A large integer has to keep its digits, and a large float its exponent. */
function withExactNumbers(
  _key: string,
  value: unknown,
  { source = '' }: { source?: string } = {},
): unknown {
  if (typeof value !== 'number') return value
  return exactNumber(
    Number.isSafeInteger(value) || !/^-?\d+$/.test(source) ? value : BigInt(source),
  )
}
