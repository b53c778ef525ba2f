// Where a ticket travels in a request (HTX 1.1 §5.2): in a cookie, in the query or in a form, and in exactly
// one of them. A policy gives each a weight, as in `cookie:0.5,query:0.3,body:0.2`.

import { base64urlDecode, base64urlEncode, type Random } from '@myelin/base'
import { drawChance } from './chance.ts'

export type TicketCarrier = 'cookie' | 'query' | 'body'
export type CarrierPolicy = readonly (readonly [TicketCarrier, weight: number])[]

/** The parts of a request that can hold a ticket. Those that it lacks are empty. */
export type CarrierTexts = Readonly<Record<TicketCarrier, string>>

const patterns: Readonly<Record<TicketCarrier, RegExp>> = {
  cookie: /(?:^|; *)__Host-bn=([\w-]+)/g,
  query: /(?:^|&)bn1=([\w-]+)/g,
  body: /(?:^|&)bn1=([\w-]+)/g,
}
const carriers = Object.keys(patterns) as TicketCarrier[]

/** A name alone has the weight 1. Returns undefined if the text is no policy. */
export function parseCarrierPolicy(text: string): CarrierPolicy | undefined {
  const policy = new Map<TicketCarrier, number>()
  for (const part of text.split(',')) {
    const [, name, weight = '1'] =
      /^ *(cookie|query|body)(?::(\d{1,6}(?:\.\d+)?))? *$/.exec(part) ?? []
    if (name === undefined || policy.has(name as TicketCarrier)) return undefined
    policy.set(name as TicketCarrier, Number(weight))
  }
  const used = [...policy].filter(([, weight]) => weight > 0)
  return used.length > 0 ? used : undefined
}

export function drawCarrier(policy: CarrierPolicy, random: Random): TicketCarrier {
  let left = drawChance(random) * policy.reduce((sum, [, weight]) => sum + weight, 0)
  for (const [carrier, weight] of policy) {
    left -= weight
    if (left < 0) return carrier
  }
  return 'cookie'
}

export function carryTicket(ticket: Uint8Array, carrier: TicketCarrier): CarrierTexts {
  const name = carrier === 'cookie' ? '__Host-bn' : 'bn1'
  return { cookie: '', query: '', body: '', [carrier]: `${name}=${base64urlEncode(ticket)}` }
}

/** Returns undefined unless the request has exactly one. */
export function findTicket(texts: CarrierTexts): Uint8Array | undefined {
  const found = carriers.flatMap((name) => [...texts[name].matchAll(patterns[name])])
  return found.length === 1 ? base64urlDecode(found[0]?.[1] ?? '') : undefined
}

/** The part of a ticket's text that only the id of its key decides. */
export function keyMarkOf(id: Uint8Array): string {
  return base64urlEncode(id).slice(0, 10)
}

/**
 * Finds that part in a request, in too short a time to be measured from outside. So a site can skip all other work
 * for tickets that name none of its keys.
 */
export function keyMarkIn(text: string): string {
  return /bn1?=[\w-]{44}([\w-]{10})/.exec(text)?.[1] ?? ''
}
