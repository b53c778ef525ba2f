// Tells subscriptions what they have missed: at once by `onGap`, and on their next publication.

import { type Logger, RecentMap } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import { sequencesMax } from '../limits.ts'
import type { Publication, PublicationGap, SubscribeOptions, TopicGap } from './ports.ts'
import { resourceOfTopic } from './topic.ts'

export interface GapListener extends SubscribeOptions {
  /** The gaps that wait for their next publication, by publisher and topic. */
  gaps?: RecentMap<string, PublicationGap> | undefined
}

export class Gaps {
  readonly counts: Record<PublicationGap['reason'], number> = { dropped: 0, reset: 0 }
  readonly #logger: Logger

  constructor(logger: Logger) {
    this.#logger = logger
  }

  report(listeners: Iterable<GapListener>, gap: TopicGap): void {
    const { from, topic, ...missed } = gap
    const key = `${from} ${topic}`
    const failed = (error: unknown) =>
      this.#logger.log('error', 'handler-failed', { topic, from, ...exceptionFields(error) })
    this.counts[gap.reason] += 1
    // A restart need not have lost anything.
    const level = gap.reason === 'reset' ? 'info' : 'warn'
    this.#logger.log(level, 'topic-gap', { from, about: resourceOfTopic(topic), ...missed })
    for (const listener of [...listeners]) {
      listener.gaps ??= new RecentMap(sequencesMax)
      listener.gaps.set(key, joinGaps(listener.gaps.peek(key), missed))
      const call = async () => await listener.onGap?.(gap)
      call().catch(failed)
    }
  }
}

/** Adds the gap that the listener has had since its last publication of this publisher and topic. */
export function withGap(listener: GapListener, publication: Publication): Publication {
  const { gaps } = listener
  if (gaps === undefined) return publication
  const key = `${publication.from} ${publication.topic}`
  const gap = gaps.peek(key)
  if (gap === undefined) return publication
  gaps.delete(key)
  if (gaps.size === 0) listener.gaps = undefined
  return { ...publication, gap }
}

function joinGaps(earlier: PublicationGap | undefined, later: PublicationGap): PublicationGap {
  if (earlier === undefined) return later
  if (earlier.count === undefined || later.count === undefined) return { reason: 'reset' }
  return { reason: 'dropped', count: earlier.count + later.count }
}
