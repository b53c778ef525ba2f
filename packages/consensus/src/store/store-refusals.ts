// The errors of commands that are too large for a replicated store. Nothing has changed after them.

import { mib } from '@myelin/base'
import { ConsensusError } from '../errors.ts'
import {
  grantListsOfMemberMax,
  grantsOfMemberMax,
  raftDecisionsBytesMax,
  raftValuesBytesMax,
  valuesBytesMax,
} from '../limits.ts'
import type { StoreRequest } from './commands.ts'

export function tooLong({ length }: Uint8Array, excessBytes: number): ConsensusError {
  const fits = `at most ${Math.max(0, length - excessBytes)} bytes fit beside its name`
  const message = `the value has ${length} bytes, and ${fits}; store it elsewhere, and its hash here`
  return new ConsensusError('CONSENSUS_TOO_LARGE', message, { kind: 'usage' })
}

export function noRoomFor({ op }: StoreRequest, isRaft: boolean): ConsensusError {
  const valuesMib = (isRaft ? raftValuesBytesMax : valuesBytesMax) / mib
  let mend = 'let some locks or proposals end'
  if (op === 'put') mend = `keys and values share ${valuesMib} MiB, so delete some values`
  else if (op === 'grants')
    mend = `a member has ${grantListsOfMemberMax} lists with ${grantsOfMemberMax} agents in all`
  else if (isRaft && op === 'propose')
    mend = `the latest proposals share ${raftDecisionsBytesMax / mib} MiB, so propose a hash instead`
  return new ConsensusError('CONSENSUS_TOO_LARGE', `the cluster has no room for this; ${mend}`)
}
