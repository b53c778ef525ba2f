// Sessions with the same agreement share one object for it, which saves memory in an agent with many peers.

import type { Established } from './handshake/handshake-steps.ts'
import type { Agreement, HandshakePattern } from './negotiation.ts'

/** What many sessions have in common. */
export interface Terms {
  readonly agreement: Agreement
  readonly pattern: HandshakePattern
  readonly isInitiator: boolean
}

/** There are as many entries as there are different agreements. */
const allTerms = new Map<string, Terms>()

export function termsOf({ agreement, pattern }: Established, isInitiator: boolean): Terms {
  // A scheme belongs to one agent.
  if (agreement.scheme !== undefined) return { agreement, pattern, isInitiator }
  const { version, suite, compression, extensions } = agreement
  const key = [version, suite, compression, pattern, isInitiator, extensions].join()
  let terms = allTerms.get(key)
  if (terms === undefined) {
    terms = { agreement, pattern, isInitiator }
    allTerms.set(key, terms)
  }
  return terms
}
