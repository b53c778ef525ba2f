// Both ends of a delegation: the delegator grants it, and the delegate asks again before it expires.

import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import type { Home } from '@myelin/home'
import type { AgentId } from '@myelin/identity'
import type { Credentials } from '@myelin/session'
import { certificateError } from './certificate-material.ts'
import { delegationBytes, encodeDelegation } from './delegation.ts'
import type { PeerCertificates } from './peer-certificates.ts'

/** What a delegate needs to show a certificate, and to verify those of its peers as the delegator does. */
export interface DelegationGrant {
  readonly delegation: Uint8Array
  /** Unix time in ms. */
  readonly expiresMs: number
  /** The delegator's authorities, in DER. */
  readonly anchors: readonly Uint8Array[]
  /** The fingerprints of the issuers that its trust bundle distrusts. */
  readonly distrusted: readonly string[]
}

/** Asks another agent of the same owner for a delegation. */
export interface Delegator {
  grant(delegate: AgentId): Promise<DelegationGrant>
  /** Whether the delegate fails to start without a grant. */
  readonly isRequired: boolean
}

interface GrantParts extends Pick<DelegationGrant, 'anchors' | 'distrusted'> {
  readonly keys: Home['keys']
  readonly credentials: Credentials | undefined
  readonly peers: PeerCertificates
  readonly clock: Clock
}

interface RenewalParts {
  readonly delegate: AgentId
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
  adopt(grant: DelegationGrant): void
}

/** A delegation also ends with its certificate. */
const delegationLifetimeMs = 24 * 3_600_000
/** The delegate gets a renewed certificate, new roots and a fresh OCSP answer after at most this time. */
const renewalMsMax = 3_600_000
const renewalMsMin = 5_000
const retryMs = 30_000

/** Throws `NODE_CERTIFICATE` if the agent has no valid certificate of its own. */
export async function grantDelegation(
  delegate: AgentId,
  { keys, credentials, peers, clock, anchors, distrusted }: GrantParts,
): Promise<DelegationGrant> {
  const own = peers.judge(keys.agent, credentials)
  const fault = own.isValid ? undefined : own.refusal.reason
  // An agent need not know the authority of its own certificate, or have its current list.
  if (
    credentials === undefined ||
    fault === 'certificate_expired' ||
    fault === 'certificate_revoked'
  )
    throw certificateError(
      `your agent has no valid certificate (${fault}); "myelin status" says what to do`,
    )
  const endMs = own.isValid ? own.certificate.expiresMs : Number.POSITIVE_INFINITY
  const expiresMs = Math.floor(Math.min(endMs, clock.wallMs() + delegationLifetimeMs))
  const signature = await keys.sign(delegationBytes(delegate, expiresMs))
  const delegation = encodeDelegation({ delegator: keys.agent, expiresMs, signature, credentials })
  return { delegation, expiresMs, anchors, distrusted }
}

/** Resolves after the first attempt, and goes on until the signal aborts. */
export async function keepDelegated(delegator: Delegator, parts: RenewalParts): Promise<void> {
  const { delegate, clock, logger, signal, adopt } = parts
  let lastReason: string | undefined
  const renew = async (): Promise<number> => {
    const grant = await delegator.grant(delegate)
    if (!signal.aborted) adopt(grant)
    lastReason = undefined
    // A certificate is renewed after half of its lifetime, so the next ones follow ever more closely.
    return Math.max(renewalMsMin, Math.min(renewalMsMax, (grant.expiresMs - clock.wallMs()) / 3))
  }
  const report = (error: unknown): number => {
    const reason = describeError(error)
    if (reason !== lastReason && !signal.aborted)
      logger.log('warn', 'delegation-failed', { reason })
    lastReason = reason
    return retryMs
  }
  const repeat = async (firstMs: number): Promise<void> => {
    for (let waitMs = firstMs; ; waitMs = await renew().catch(report)) {
      await sleep(clock, waitMs, signal).catch(() => {})
      if (signal.aborted) return
    }
  }
  void repeat(await (delegator.isRequired ? renew() : renew().catch(report)))
}
