// Proofs of claims, for those who have not taken part: the certificate, and the members whose signatures it has. The reader has
// to know that these are the members that count.

import {
  base64urlDecode,
  base64urlEncode,
  err,
  hexEncode,
  ok,
  type Result,
  utf8Encode,
} from '@myelin/base'
import {
  type Decided,
  decodeDagMessage,
  encodeDagMessage,
  isDecidedBy,
  type PbftKeys,
} from '@myelin/consensus'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, parseAgentId, publicKeyOf } from '@myelin/identity'
import { type Holding, holdingOf } from './holding.ts'
import { hybridChecks } from './hybrid-keys.ts'

export interface ClaimProof {
  readonly members: readonly string[]
  /** base64url. */
  readonly certificate: string
  /** Whether the signatures withstand quantum computers. */
  readonly isPostQuantum?: boolean
  /** Tells the register from others with the same members. */
  readonly lineage?: string
}

export interface ProvenClaim {
  readonly holding: Holding
  readonly members: readonly AgentId[]
  /** The members that have signed it. */
  readonly signers: readonly AgentId[]
  readonly isPostQuantum: boolean
}

/** The keys of members are their ids. */
export const memberKeys: Omit<PbftKeys, 'sign'> = {
  hash: sha256,
  verify: (node, bytes, signature) => {
    const agent = parseAgentId(node)
    return agent.ok && verifyEd25519(publicKeyOf(agent.value), bytes, signature)
  },
}

/** The same members always keep the same register, apart from one with other signatures or a lineage. */
export function registerName(
  members: readonly string[],
  isPostQuantum = false,
  lineage = '',
): string {
  const names = [
    ...[...members].sort(),
    ...(lineage === '' ? [] : [`lineage:${encodeURIComponent(lineage.toWellFormed())}`]),
  ]
  return hexEncode(sha256(utf8Encode([...names, ...(isPostQuantum ? ['ml-dsa'] : [])].join(' '))))
}

export function claimProof(
  members: readonly string[],
  decided: Decided,
  isPostQuantum: boolean,
  lineage?: string,
): ClaimProof {
  const certificate = base64urlEncode(encodeDagMessage({ kind: 'decided', decided }))
  return {
    members,
    certificate,
    ...(isPostQuantum && { isPostQuantum }),
    ...(lineage && { lineage }),
  }
}

/** Checks a proof without a network. */
export function verifyClaim(proof: unknown): Result<ProvenClaim, string> {
  const {
    members,
    certificate,
    isPostQuantum = false,
    lineage = '',
  } = (proof ?? {}) as Partial<ClaimProof>
  const bytes = typeof certificate === 'string' ? base64urlDecode(certificate) : undefined
  const isList = Array.isArray(members) && members.every((one) => parseAgentId(one).ok)
  if (
    !isList ||
    bytes === undefined ||
    typeof isPostQuantum !== 'boolean' ||
    typeof lineage !== 'string'
  )
    return err('proof_malformed')
  const decoded = decodeDagMessage(bytes)
  if (!decoded.ok || decoded.value.kind !== 'decided') return err('proof_malformed')
  const { decided } = decoded.value
  const holding = holdingOf(decided.vertex)
  if (holding === undefined) return err('proof_malformed')
  const checks = isPostQuantum ? hybridChecks(new Map()) : memberKeys
  const keys = { ...checks, sign: () => new Uint8Array(0) }
  const name = registerName(members, isPostQuantum, lineage)
  if (!isDecidedBy({ members, name, keys }, decided)) return err('signatures_invalid')
  const signers = decided.signatures.map(({ node }) => node as AgentId)
  return ok({ holding, members: members as AgentId[], signers, isPostQuantum })
}
