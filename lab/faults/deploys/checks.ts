// What has to hold at the end of a run. Each function returns its faults, as sentences. Pure.

import type { Order, Reply } from './customers.ts'

/** What a process has done for so long before it is killed may be neither stored nor exported. */
export const unsavedMs = 5000

export interface EndedOrder extends Order {
  readonly reply: Reply
  /** When the children that run in Python have ended. */
  readonly notesEndedMs: readonly number[]
}

export interface Charge {
  readonly customer: string
  readonly key: string
  readonly atMs: number
}

export interface Span {
  readonly traceId: string
  readonly service: string
  readonly language: string
  /** Of the job that it belongs to. */
  readonly jobId: string | undefined
}

export function endFaults(orders: readonly EndedOrder[]): string[] {
  return orders
    .filter(({ choice, reply }) => reply.report?.outcome !== outcomes[choice])
    .map(({ customer, choice, reply }) => `${customer}: ${JSON.stringify(reply)} after "${choice}"`)
}

const outcomes = { approve: 'delivered', reject: 'rejected' } as const

/**
 * The provider charges once for each key, so a second key is a second charge. A second call with the same key
 * is a fault too, unless the reboot has interrupted the first one.
 */
export function chargeFaults(
  orders: readonly EndedOrder[],
  charges: readonly Charge[],
  rebootMs: number,
): string[] {
  const byCustomer = Map.groupBy(charges, ({ customer }) => customer)
  return orders.flatMap(({ customer, choice }) => {
    const calls = byCustomer.get(customer) ?? []
    const keys = new Set(calls.map(({ key }) => key))
    if (keys.size !== (choice === 'approve' ? 1 : 0))
      return `${customer} was charged ${keys.size} times after "${choice}": ${[...keys].join(', ')}`
    const [first, second] = calls
    if (first === undefined || second === undefined) return []
    const wasInterrupted = isUnsaved(first.atMs, rebootMs) && second.atMs > rebootMs
    return wasInterrupted && calls.length === 2
      ? []
      : `the charge of ${customer} was called ${calls.length} times`
  })
}

/**
 * The collector has the traces of the orders and no other, and the spans of a job are in that of its order.
 * A trace may lack the spans of the workers only if all its notes were written just before the reboot.
 */
export function traceFaults(
  orders: readonly EndedOrder[],
  spans: readonly Span[],
  rebootMs: number,
): string[] {
  const byTrace = Map.groupBy(spans, ({ traceId }) => traceId)
  const byJob = Map.groupBy(spans, ({ jobId }) => jobId)
  const known = new Set(orders.map(({ traceId }) => traceId))
  const strays = [...byTrace]
    .filter(([traceId]) => !known.has(traceId))
    .map(([traceId, [span]]) => `the trace ${traceId} of ${span?.service} belongs to no order`)
  const ofOrders = orders.flatMap(({ customer, id, traceId, notesEndedMs }) => {
    if (byJob.get(id)?.some((span) => span.traceId !== traceId))
      return `the job of ${customer} has spans in another trace`
    const mayLack = notesEndedMs.length > 0 && notesEndedMs.every((ms) => isUnsaved(ms, rebootMs))
    const missing = missingSources(byTrace.get(traceId) ?? [])
    return missing
      .filter((source) => !mayLack || source === sources[0])
      .map((source) => `the trace of ${customer} has no span of ${source}`)
  })
  return [...strays, ...ofOrders]
}

const sources = ['service in nodejs', 'worker in nodejs', 'notes in python']

export function missingSources(spans: readonly Span[]): string[] {
  const found = new Set(spans.map(({ service, language }) => `${service} in ${language}`))
  return sources.filter((source) => !found.has(source))
}

function isUnsaved(atMs: number, rebootMs: number): boolean {
  return atMs <= rebootMs && atMs > rebootMs - unsavedMs
}
