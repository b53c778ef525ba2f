// Turns the events of a listener into the values of a method that streams.

import { AsyncQueue, NodeError } from '@myelin/base'

/** Events that wait for a program. Beyond that, its channel fails instead of skipping some. */
const waitingEventsMax = 65_536

/** Subscribes at once, and unsubscribes when the signal aborts. */
export function eventFlow<Event>(
  signal: AbortSignal,
  subscribe: (emit: (event: Event) => void) => Disposable,
): AsyncIterable<Event> {
  signal.throwIfAborted()
  const events = new AsyncQueue<Event>(waitingEventsMax)
  const subscription = subscribe((event) => {
    if (!events.push(event))
      events.close(new NodeError('NODE_DOOR', 'the program reads its events too slowly'))
  })
  signal.addEventListener('abort', () => {
    subscription[Symbol.dispose]()
    events.close()
  })
  return events
}
