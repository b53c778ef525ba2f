// `agent.claims` over the methods of the door. A claim belongs to the agent, and so to all its programs.

import type { ClaimOptions } from '@myelin/consensus'
import type { ProgramDoor } from '@myelin/feature'
import { DoorClient, doorTimeMs, refuseMembers } from '@myelin/feature/attached'
import type { Claims } from '../agent-claims.ts'
import { checkOptions, claimFault, claimRules, spendRules } from '../claim-input.ts'
import type { ClaimMethods } from '../protocol.ts'

/** The claims of an agent, without the calls that need its owner. */
export interface DoorClaims
  extends Pick<Claims, 'take' | 'release' | 'fund' | 'spend' | 'list' | 'prove' | 'status'> {}

const missing = {
  forOwner: {
    start: 'myelin claim start',
    handOver: 'myelin claim end',
    resume: 'myelin up',
    close: 'myelin down',
  },
  replaced: {
    isMember: 'await claims.status(), which rejects with NODE_CLAIM at an agent in no register',
    decide: "cluster.propose with the level 'dag'",
  },
}

export function attachedClaims(door: ProgramDoor<ClaimMethods>): DoorClaims {
  const client = new DoorClient(door, {
    refusal: claimFault,
    classOf: async (code) =>
      code.startsWith('CONSENSUS_')
        ? (await import('@myelin/consensus')).ConsensusError
        : undefined,
  })
  const named = (name: string, options: ClaimOptions | undefined) => ({
    name,
    forMs: doorTimeMs(options?.timeoutMs),
  })
  const claims: DoorClaims = {
    take: async (name, options) => {
      checkOptions('claims.take', options, claimRules)
      return (await client.call('claim-take', named(name, options), options?.signal)).owner
    },
    release: async (name, options) => {
      checkOptions('claims.release', options, claimRules)
      await client.call('claim-release', named(name, options), options?.signal)
    },
    fund: async (name, total, options) => {
      checkOptions('claims.fund', options, claimRules)
      return await client.call('claim-budget', { ...named(name, options), total }, options?.signal)
    },
    spend: async (name, amount, options) => {
      checkOptions('claims.spend', options, spendRules)
      const params = { ...named(name, options), amount, note: options?.note || undefined }
      return await client.call('claim-spend', params, options?.signal)
    },
    list: async () =>
      (await client.call('claim-list', {})).holdings.map(({ ownerName: _, ...holding }) =>
        // A call leaves out the owner of a name that is free.
        holding.kind === 'name' ? { ...holding, owner: holding.owner } : holding,
      ),
    prove: async (kind, name) => await client.call('claim-prove', { kind, name }),
    status: async () => await client.call('claim-status', {}),
  }
  return refuseMembers('claims', claims, missing)
}
