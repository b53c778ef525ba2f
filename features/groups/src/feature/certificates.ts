// The certificates that members of a group show each other.

import type { FeatureJudge } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { agentOf, decodeCertificate } from '@myelin/identity/x509'
import type { GroupMember } from '../member.ts'

type Chain = readonly Uint8Array[]
type Judgement =
  | { readonly isValid: true }
  | { readonly isValid: false; readonly refusal: { readonly reason: string } }

interface Certificates {
  readonly credentials: { readonly chain: Chain } | undefined
  readonly settings: { readonly admission: string }
  /** Undefined in a page, which checks no certificates. */
  readonly peers:
    | {
        counts(shown: { chain: Chain }): boolean
        judge(agent: AgentId, shown: { chain: Chain; ocsp: undefined }): Judgement
      }
    | undefined
}

export interface GroupsCore {
  readonly certificates: Certificates
}

/** The certificates of this agent, if they belong to its key. */
export function ownChain(agent: AgentId, { credentials }: Certificates): readonly Uint8Array[] {
  const chain = credentials?.chain ?? []
  const first = chain[0] && decodeCertificate(chain[0])
  const owner = first?.ok ? agentOf(first.value) : undefined
  return owner?.ok && owner.value === agent ? chain : []
}

/** If sessions need certificates, groups need them too. */
export function objection(
  newcomer: GroupMember,
  judge: Pick<FeatureJudge, 'isShut'>,
  { peers, settings }: Certificates,
): string | undefined {
  if (judge.isShut(newcomer.agent)) return 'agent_shut_out'
  const { agent, certificates: chain } = newcomer
  if (!peers?.counts({ chain })) return undefined
  if (chain.length === 0 && settings.admission !== 'require') return undefined
  const judged = peers.judge(agent, { chain, ocsp: undefined })
  return judged.isValid ? undefined : judged.refusal.reason
}
