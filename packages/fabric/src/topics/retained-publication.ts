// Stores a publication of a retained topic, and then sends it. Subscribers get only what is stored.

import { type Clock, withDeadline } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import type { PublishOptions, PublishOutcome, Retain } from './ports.ts'
import { encodePublication, type PublicationFrame } from './publication-codec.ts'
import type { Publisher } from './publisher.ts'
import { requireTopic } from './topic.ts'

interface RetainingParts {
  readonly clock: Clock
  readonly publisher: Pick<Publisher, 'publish'>
  readonly retain: Retain
  /** Aborted when the agent closes. */
  readonly closing: AbortSignal
}

export async function publishRetained(
  { clock, publisher, retain, closing }: RetainingParts,
  message: PublicationFrame,
  options: PublishOptions,
): Promise<PublishOutcome> {
  const { topic, type, payload } = message
  const { signal } = options
  requireRetainable(topic, options)
  const bytes = encodePublication(message)
  const storing = retain(bytes)
  const limit = signal && { clock, signal, what: 'the store' }
  const cursor = await (limit ? withDeadline(storing, limit) : storing)
  if (closing.aborted) return { delivered: 0, failed: [], cursor }
  const stored = { topic, type, payload: bytes.subarray(bytes.length - payload.length) }
  const outcome = publisher.publish(stored, { ...options, ifUnheard: 'ignore' })
  const { delivered, failed } = outcome instanceof Promise ? await outcome : outcome
  return { delivered, failed, cursor }
}

function requireRetainable(topic: string, { isFor, signal }: PublishOptions): void {
  requireTopic(topic)
  signal?.throwIfAborted()
  if (isFor === undefined) return
  const message = `"${topic}" is retained for all its readers, so a publication cannot be for some peers only`
  throw new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
}
