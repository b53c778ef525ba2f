// The calls from an authority to the agent through which it reaches its members. They are control
// methods of that agent, so bytes are base64url, and serial numbers and hashes hexadecimal.

import type { CertificateProfileName, NameFields, RevocationReason } from '@myelin/identity/x509'

/** What a certificate says, apart from its key. */
export interface Grant {
  /** The family that signs. */
  readonly issuer: string
  readonly profile: CertificateProfileName
  readonly subject: NameFields
  /** The DER of each alternative name. */
  readonly names: readonly string[]
  readonly capabilities?: number | undefined
  readonly lifetimeMs?: number | undefined
}

/** The `IssuerSettings` that members can check. */
export interface SharedSettings {
  readonly profile: 'root' | 'intermediate'
  readonly subject: NameFields
  readonly algorithm: string
  readonly lifetimeMs: number
  readonly capabilities: number
  readonly pathLength?: number | undefined
  readonly parent?: string | undefined
  readonly policy: {
    readonly organization?: string
    readonly hosts?: readonly string[]
    readonly lifetimeMsMax?: number
  }
}

interface Once {
  /** For a token it is the hash of its secret. */
  readonly nonce: string
  readonly expiresMs: number
}

/** What the members of an authority agree on before it has a key. */
export interface Charter extends Once {
  readonly kind: 'authority'
  /** Agent ids. The first is the founder, which alone asks for signatures unless the register is replicated. */
  readonly members: readonly string[]
  readonly threshold: number
  readonly url?: string | undefined
  /** Those of the root. */
  readonly settings: SharedSettings
}

/** Names the shares that one change of the members has made. Those of the founding have no name. */
export interface Sharing {
  /** Counts the changes, from 1. */
  readonly number: number
  readonly digest: string
}

/** New shares of all keys for these members. It has no nonce, so a repeated command keeps its approvals. */
export interface MemberChange {
  readonly kind: 'members'
  /** The authority as it is. The request is void once that has changed. */
  readonly before: {
    readonly id: string
    readonly charter: Charter
    readonly sharing?: Sharing | undefined
  }
  readonly members: readonly string[]
  readonly threshold: number
}

/** What the founder asks the operators of the members to approve. */
export type MemberRequest =
  | Charter
  | MemberChange
  /** All generations of a family. */
  | { readonly kind: 'issuer'; readonly family: string; readonly settings: SharedSettings }
  /** A certificate for one key, which is not known yet. */
  | (Once & { readonly kind: 'token'; readonly grant: Grant })
  /** A certificate for the key with this SHA-256. */
  | (Once & { readonly kind: 'certificate'; readonly grant: Grant; readonly key: string })
  /** Renewals of certificates that have expired after `sinceMs`, or whose issuer is distrusted. */
  | {
      readonly kind: 'recovery'
      readonly sinceMs: number
      readonly expiresMs: number
      /** Only for certificates with one of these subjects. */
      readonly subjects?: readonly string[] | undefined
    }
  /** Renewals of certificates that have expired no longer than this ago, at any time. */
  | { readonly kind: 'grace'; readonly graceMs: number }
  /** Any number of certificates for the HTTPS server of the authority. */
  | { readonly kind: 'server'; readonly grant: Grant }
  /** The register in the cluster of the members, any of which may then do what the founder does. */
  | { readonly kind: 'replication' }

/** How far a request is. Members appear by their names. */
export interface Proposal {
  readonly id: string
  readonly needed: number
  readonly approved: readonly string[]
  readonly waiting: readonly string[]
  /** Those of `waiting` that do not answer, and so have not been asked. */
  readonly absent?: readonly string[]
  /** Fewer members than the threshold answer, so they can neither sign nor be replaced. */
  readonly lacksQuorum?: boolean
}

/** Why the members have not done something: a fixed word, and a sentence that names them. */
export interface MemberRefusal {
  readonly fault: string
  readonly says: string
}

/** Why members should sign the certificate of an agent, client or server. */
export interface Grounds {
  /** The id of a request, or the hash of a token. */
  readonly approval?: string | undefined
  /** The certificate that is renewed, and the signature of its key. */
  readonly renews?: string | undefined
  readonly proof?: string | undefined
}

/** A revocation that a member insists on. */
export interface KnownRevocation {
  /** The fingerprint of the issuer's key. */
  readonly key: string
  readonly serialNumber: string
  readonly revokedMs: number
  readonly reason: RevocationReason
}

/** What members refuse to leave out of lists and bundles. */
export interface MemberNews {
  readonly revocations: readonly KnownRevocation[]
  /** The fingerprints of keys. */
  readonly distrusted: readonly string[]
}

/** Asks for the blocks of a replicated register that follow `after`. */
export interface LogRead {
  readonly after?: string | undefined
  /** The `next` of the page before. */
  readonly from?: string | undefined
  /** The member answers alone, and may lag. */
  readonly isLocal: boolean
}

export interface LogPage {
  /** The name of the first of the blocks. */
  readonly head?: string
  /** The newest first. */
  readonly blocks: readonly string[]
  /** The name of the block at which the next page begins, if there is one. */
  readonly next?: string
  /** Whether the oldest of the blocks begins a snapshot. */
  readonly isSnapshot: boolean
  /** The fingerprints of the keys of which the member has a share. */
  readonly keys: readonly string[]
}

/** One block of a transaction, which the last one commits. */
export interface LogAppend {
  /** The head on which the transaction is based. */
  readonly after?: string | undefined
  /** The name of the block before. The first block of a snapshot has none. */
  readonly previous?: string | undefined
  readonly block: string
  readonly isLast: boolean
  /** The transaction is committed whatever the head is. */
  readonly overwrites: boolean
}

export interface LogStatus extends Pick<LogPage, 'keys'> {
  /** Whether the cluster has a register of this authority. */
  readonly hasRegister: boolean
  readonly isFounder: boolean
}

interface Call<Params, Result> {
  /** `authority` is the id of the charter. */
  readonly params: Params & { readonly authority: string }
  readonly result: Result | MemberRefusal
}

/** The methods by name. */
export interface MemberMethods {
  /** Approves a request here and shows it to the others. Repeat it to learn their answers. */
  readonly 'threshold-propose': Call<{ readonly request: string }, Proposal>
  /** Generates a key for the root or an approved request. The result is its SubjectPublicKeyInfo. */
  readonly 'threshold-generate': Call<
    { readonly label: string; readonly request?: string | undefined },
    { readonly publicKey: string }
  >
  readonly 'threshold-sign': Call<
    Grounds & { readonly key: string; readonly message: string; readonly isReplica?: boolean },
    { readonly signature: string }
  >
  /** Withdraws all approvals of recoveries. The result names the members that may still have one. */
  readonly 'threshold-end-recovery': Call<object, { readonly unconfirmed: readonly string[] }>
  /** With `isFresh`, the agent asks the other members first. */
  readonly 'threshold-news': Call<{ readonly isFresh: boolean }, MemberNews>
  /** Refuses unless the cluster of the member has the register, or is fit to get it. */
  readonly 'threshold-log-status': Call<object, LogStatus>
  readonly 'threshold-log-read': Call<LogRead, LogPage>
  /** The result has no name if another transaction was committed first. */
  readonly 'threshold-log-append': Call<LogAppend, { readonly name?: string | undefined }>
}

/** The way from an authority to its members. */
export interface MemberLink {
  /** The id of the charter. */
  readonly authority: string
  call<Method extends keyof MemberMethods>(
    method: Method,
    params: MemberMethods[Method]['params'],
  ): Promise<MemberMethods[Method]['result']>
  /** Called when a request begins to wait for approvals, and when these change. */
  waits?(proposal: Proposal): void
  /** If this is given, a server that starts waits for absent members, and calls it with each new reason. */
  waitsForMembers?(reason: string): void
  /** Ends the wait for approvals. */
  readonly signal?: AbortSignal | undefined
}
