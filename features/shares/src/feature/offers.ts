// What an agent offers to one peer. The answer is a claim of that agent.

import { withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { checks, isFeatureType, type Schema } from '@myelin/wire'
import { descriptionBytesMax, nameBytesMax, offersMax, openingMs } from '../limits.ts'
import type { Link } from '../link.ts'
import { openShare, readLine, writeLine } from '../protocol.ts'
import type { SharesHost } from './host.ts'

export interface Offer {
  /** `type`, `queue`, or the kind of a share. */
  readonly kind: string
  readonly name: string
  readonly description?: string | undefined
}

/** Those that the agent works on or keeps. */
export type Queues = readonly { readonly queue: string }[]

const offerSchema: Schema<Offer> = {
  kind: checks.text(nameBytesMax),
  name: checks.text(nameBytesMax),
  description: checks.optional(checks.text(descriptionBytesMax)),
}

/** The types and queues that the peer may use, if it may also ask for the list of services. */
export function handledFor(host: SharesHost, peer: AgentId, queues: Queues): Offer[] {
  const { fabric, judge, settings } = host
  const gate = judge.gateOf(peer)
  const type = 'mesh-services'
  if (!gate?.maySend(type) || fabric.audience.includes(peer, { type }) !== true) return []
  const names = {
    type: fabric.handledTypes.filter(
      (name) => name !== '*' && !isFeatureType(fabric.types, name) && gate.maySend(name),
    ),
    queue: queues
      .map(({ queue }) => queue)
      .filter((queue) => gate.maySend('myelin-job-submit', `job/${queue}`)),
  }
  return Object.entries(names).flatMap(([kind, all]) =>
    [...new Set(all)].sort().map((name) => {
      const head = `${kind} ${name}: `
      const line = settings.offers.descriptions.find((one) => one.startsWith(head))
      return { kind, name, description: line?.slice(head.length) }
    }),
  )
}

export async function tellOffers(link: Link, all: readonly Offer[]): Promise<void> {
  const offers = all.slice(0, offersMax)
  for (const line of [{}, { count: offers.length }, ...offers]) await writeLine(link, line)
  link.close()
}

export async function askOffers(
  host: SharesHost,
  peer: AgentId,
  signal: AbortSignal,
): Promise<Offer[]> {
  const link = await openShare(host, { peer, kind: 'offers' }, signal)
  const read = async () => {
    const { count } = await readLine<{ count: number }>(link, { count: checks.count })
    const offers: Offer[] = []
    while (offers.length < Math.min(count, offersMax))
      offers.push(await readLine(link, offerSchema))
    return offers
  }
  const limit = { clock: host.clock, signal, timeoutMs: openingMs, what: 'the list of offers' }
  return await withDeadline(read(), limit).finally(() => link.close())
}
