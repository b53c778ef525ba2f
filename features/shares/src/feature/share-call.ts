// What every control method of shares gets, and the queue of those that stream.

import { addAbortListener } from 'node:events'
import { AsyncQueue } from '@myelin/base'
import type { CallBasics } from '@myelin/feature'
import { eventsMax } from '../limits.ts'
import type { SharesHost } from './host.ts'
import type { OpenShares } from './open-shares.ts'

export interface ShareCall extends CallBasics {
  readonly host: SharesHost
  readonly slot: { open(): Promise<OpenShares> }
  /** Undefined unless the agent runs as a daemon. */
  readonly service: object | undefined
}

export function eventsUntil<Event>(signal: AbortSignal): AsyncQueue<Event> {
  const events = new AsyncQueue<Event>(eventsMax)
  addAbortListener(signal, () => events.close())
  return events
}
