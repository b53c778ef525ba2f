// Decides whether a letter of an assistant may leave, or waits for a person.

import { limitOf, limitReasons } from '../../circulation.ts'
import { causeMs, pairMs } from '../../limits.ts'
import type { Destination } from '../directory/recipients.ts'
import type { Cause } from '../storage/stored-letter.ts'
import type { PostParts, Writer } from './post-parts.ts'

/** A letter with this note leaves when the owner of its recipient is accepted. */
export const strangerReason = 'the owner of its recipient is not accepted yet'
const approvalReason = 'letters to other machines need approval'

interface Intent {
  readonly writer: Writer
  readonly to: Destination
  readonly cause: Cause | undefined
}

/** The letter because of which an assistant writes now. A person needs no cause. */
export function causeOf(
  { key, promptedMs }: Writer,
  { clock, database, owner }: PostParts,
): Cause | undefined {
  if (key.agent === owner) return undefined
  const sinceMs = Math.max(promptedMs, clock.wallMs() - causeMs)
  return database.letters.causeOf(key.agent, sinceMs)
}

/** Why a letter has to wait for a person. */
export function objectionTo(
  { writer, to, cause }: Intent,
  { agent, clock, database, owner }: PostParts,
): string | undefined {
  const { key, promptedMs } = writer
  const { letters } = database
  if (key.agent === owner) return undefined
  const pairSinceMs = Math.max(promptedMs, clock.wallMs() - pairMs)
  const limit = limitOf({
    hops: cause === undefined ? 0 : cause.hops + 1,
    chainLetters: cause === undefined ? 0 : letters.countChain(cause.chain, promptedMs),
    pairLetters: letters.countPair(key.agent, to.id, pairSinceMs),
  })
  if (limit !== undefined) return limitReasons[limit]
  if (to.host !== agent.id && database.fact('approval') === 1) return approvalReason
  return to.stranger && strangerReason
}
