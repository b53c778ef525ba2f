// A decision with its votes counted, as the status and commands show it.

import { base64urlEncode } from '@myelin/base'
import type { StoredDecision } from '@myelin/consensus'
import type { ControlDecision } from './protocol.ts'

export function describeDecision(id: string, decision: StoredDecision): ControlDecision {
  const { by, topic, value, outcome, votes, voters } = decision
  const given = Object.values(votes)
  const votesFor = given.filter((isFor) => isFor).length
  return {
    id,
    by,
    topic,
    value: base64urlEncode(value),
    outcome,
    votesFor,
    votesAgainst: given.length - votesFor,
    voters: voters.length,
  }
}
