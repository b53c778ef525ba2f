// What an authority asks of the members that share its keys. The methods throw `AUTHORITY_MEMBERS`.

import type { SigningKey } from '@myelin/identity'
import type { RevokedEntry } from '@myelin/identity/x509'
import type { IssuanceRequest } from './issuance-policy.ts'
import type { Issuer, IssuerSettings } from './issuer.ts'

export interface SharedKeys {
  /** The fingerprints of keys without which the members sign no trust bundle. */
  readonly distrusted: readonly string[]
  /** The revocations that the members want in a list, in addition to those of the register. */
  unregistered(issuer: Issuer, listed: readonly RevokedEntry[]): RevokedEntry[]
  /** Runs work that signs what the register says, and again if the members knew more than it. */
  inStep<Value>(work: () => Promise<Value>): Promise<Value>
  /** The same for work that anyone can ask for. Undefined if the members are busy, or refuse. */
  answer<Value>(work: () => Promise<Value>): Promise<Value | undefined>
  /** Repeats work while members are absent, if the link to them allows waiting. */
  whenPresent<Value>(work: (isRepeated: boolean) => Promise<Value>): Promise<Value>
  /** Resolves when all members have approved the family. */
  approveIssuer(family: string, settings: IssuerSettings): Promise<void>
  /** Resolves when enough members have approved the token with this hash. */
  approveToken(
    token: { readonly hash: Uint8Array; readonly expiresMs: number },
    grant: Omit<IssuanceRequest, 'publicKey'>,
  ): Promise<void>
  /** Resolves when enough members have approved the renewal of lapsed certificates. */
  approveRecovery(window: {
    readonly sinceMs: number
    readonly expiresMs: number
    readonly subjects?: readonly string[] | undefined
  }): Promise<void>
  approveGrace(graceMs: number): Promise<void>
  /** Withdraws these approvals. Resolves with the reason if a member has not confirmed that. */
  endRecovery(): Promise<string | undefined>
  /** Asks the founder's agent, which may know more than the register. */
  isDistrusted(issuer: Issuer): Promise<boolean>
  /** Resolves with the key that signs this certificate, after the approvals that it needs. */
  keyFor(request: IssuanceRequest, issuer: Issuer): Promise<SigningKey>
}
