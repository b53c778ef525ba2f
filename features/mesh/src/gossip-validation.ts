// Runs a program's validator on the publications of a topic, before they are handled or forwarded.

import { isPromise } from '@myelin/base'
import type { Publication } from '@myelin/fabric'
import type { Delivery, Verdict } from '@myelin/overlay'
import type { MessageTypes } from '@myelin/wire'
import { withoutTextMark } from '@myelin/wire/values'
import type { GossipGaps } from './gossip-gaps.ts'
import { decodeNumbers } from './gossip-numbers.ts'

interface ValidationParts {
  readonly topic: string
  readonly types: MessageTypes
  readonly gaps: Pick<GossipGaps, 'refused'>
  readonly validate: (publication: Publication) => Verdict | Promise<Verdict>
}

/** A publication that the validator does not accept is no gap. */
export function validatorOf(
  parts: ValidationParts,
): (delivery: Delivery) => Verdict | Promise<Verdict> {
  const { topic, gaps } = parts
  return (delivery) => {
    const { id, type } = delivery.envelope
    const note = (verdict: Verdict): Verdict => {
      const numbers = verdict === 'accept' ? undefined : decodeNumbers(id)
      if (numbers !== undefined) gaps.refused(delivery.author, { ...numbers, topic, type })
      return verdict
    }
    const verdict = verdictOn(delivery, parts)
    return isPromise(verdict) ? verdict.then(note) : note(verdict)
  }
}

function verdictOn(
  { envelope, author: from }: Delivery,
  { topic, types, validate }: ValidationParts,
): Verdict | Promise<Verdict> {
  const { type, timestampMs } = envelope
  const decoded = types.get(type)?.decode(withoutTextMark(types, type, envelope.payload))
  if (decoded === undefined) return 'ignore'
  if (!decoded.ok) return 'reject'
  const payload = decoded.value
  const [kind, priority] = ['message', 'normal'] as const
  return validate({ topic, type, payload, from, kind, timestampMs, priority })
}
