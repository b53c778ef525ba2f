// The limits of the authority.

import { assertLimits } from '@myelin/base'

const minuteMs = 60_000
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

/** 128 random bits. RFC 5280 §4.1.2.2 allows 20 bytes and requires them to be unique. */
export const serialNumberBytes = 16
/** How long before their creation certificates are valid, for clocks that are slow. */
export const clockSkewMs = 5 * minuteMs
/** Issuers of one authority, including retired ones. */
export const issuersMax = 1000
/**
 * How long a process may take to create an issuer before another one tries. Keys in tokens and TPMs
 * take seconds.
 */
export const makingMsMax = 5 * minuteMs
/** Names in one certificate. */
export const altNamesMax = 64
/** Events that are sent to the audit log in one batch. */
export const eventsAtOnceMax = 1000
/** Expiring certificates in one list of warnings. */
export const warningsMax = 100
/** Changes that wait for the disk at the same time. */
export const writesPendingMax = 10_000
/** How long a process waits for another one that is writing, in ms. */
export const storeBusyMs = 5000

/**
 * The time between two revocation lists at most, for an authority that issues certificates to
 * agents.
 */
export const listLifetimeMs = dayMs
/** The same for a root, whose key is rarely available. */
export const rootListLifetimeMs = 30 * dayMs
/** Revoked certificates in one list. Each takes about 40 bytes. */
export const listEntriesMax = 1_000_000
/** Expired certificates that a list names besides, the latest first. */
export const expiredEntriesMax = 10_000
/** How long an OCSP response is valid. */
export const ocspLifetimeMs = hourMs

/** The next issuer is created when this part of the present one's lifetime is left. */
export const preparePart = 1 / 2
/**
 * The next issuer signs when this part is left. Leaves with a longer lifetime would outlive their
 * issuer.
 */
export const activatePart = 1 / 6

/** Unused join tokens at the same time. */
export const tokensOpenMax = 10_000
/** How long a join token is valid by default. */
export const tokenLifetimeMs = hourMs
export const tokenLifetimeMsMax = 30 * dayMs
export const tokenSecretBytes = 32
/** How long an agent may take to answer a challenge for evidence. A TPM needs seconds. */
export const challengeMsMax = 2 * minuteMs
/** Open challenges. The oldest gives way to a new one. */
export const challengesMax = 10_000
/** One policy for attestation as JSON, with its roots and keys. */
export const attestationPolicyBytesMax = 262_144
/** The longest address of an authority, in bytes. */
export const urlBytesMax = 512

/** How long a command waits for the approvals of members, and how often it asks for them. */
export const approvalWaitMs = hourMs
export const approvalLookMs = 500
/** The same wait for a change of the members. */
export const changeWaitMs = 7 * dayMs
/** How often a list is made anew because the members know a later revocation. */
export const staleAttemptsMax = 4
/** OCSP responses that members sign at the same time. Anyone can ask for one. */
export const sharedAnswersMax = 2

/** Trusted roots in one bundle. */
export const bundleRootsMax = 64
/** Distrusted issuers in one bundle. */
export const bundleDistrustedMax = 1000
export const bundleTextMax = 1_048_576

/**
 * Size of an HTTP request body, in bytes. A request with an ML-DSA-87 key as PEM in JSON has about
 * 12,000.
 */
export const bodyBytesMax = 65_536
/** Connections to one HTTP address. */
export const connectionsMax = 10_000
/** Requests that wait for a change, in total and from one address. */
export const waitersMax = 5000
export const waitersPerAddressMax = 64
/** The longest wait for a change. */
export const waitMsMax = minuteMs
/** A client that may not wait asks again after up to this part of that time less. */
export const pollJitter = 1 / 4
/**
 * After an outage, clients spread their return over this time for each request that was waiting.
 * Each then asks twice, which makes 500 requests a second.
 */
export const spreadMsPerWaiter = 4
export const spreadMsMax = waitersMax * spreadMsPerWaiter
/** How often the store is checked for changes by another process. */
export const watchMs = 200
/** Addresses whose request rate is remembered. */
export const ratesMax = 10_000
/** The request rate of one address: per second on average, and at once. */
export const publicRate = { perSecond: 100, burst: 1000 } as const
export const enrolmentRate = { perSecond: 2, burst: 60 } as const
/** A new agent whose address has sent too many requests tries again, for at most this time. */
export const turnBackoff = { firstMs: 2000, maxMs: 30_000, jitter: 0.5 }
export const turnWaitMsMax = 5 * minuteMs
/** How long a client may take for its whole request. */
export const requestMsMax = 10_000

/** How often a running server checks lists, issuers and its own certificate. */
export const maintainMs = minuteMs
/** How soon the server repeats work that has failed. */
export const serverBackoff = { firstMs: 1000, maxMs: maintainMs, jitter: 0.5 }
/**
 * Certificates are renewed at half of their lifetime, up to this part of it earlier or later, so
 * that not all agents come at once.
 */
export const renewalJitter = 1 / 10
/**
 * Agents whose issuer is distrusted get another certificate within this time, each at its own
 * moment.
 */
export const replaceMsMax = 30_000
/** The limits for the delay after a failure, which is a tenth of the remaining time. */
export const retryMsMin = 10_000
export const retryMsMax = hourMs
/** The longest delay while the certificate is expired or distrusted, and the agent is shut out. */
export const lapsedRetryMsMax = minuteMs
/**
 * An agent checks the clock after this part of its certificate's lifetime, or after this time,
 * because clocks may be set in the meantime.
 */
export const clockLookPart = 1 / 100
export const clockLookMsMax = dayMs
/** Revocation lists that one agent follows: those of its own issuers and of its peers'. */
export const feedsMax = 64
/** The longest answer of an authority that a client reads. */
export const answerBytesMax = 64 * 1_048_576

assertLimits(spreadMsMax <= waitMsMax / 2, 'a client is back within a minute of a short outage')
assertLimits(activatePart < preparePart, 'an issuer is created before it signs')
assertLimits(
  tokenLifetimeMs <= tokenLifetimeMsMax,
  'the default lifetime of a token does not exceed the maximum',
)
assertLimits(
  waitersPerAddressMax <= waitersMax,
  'one address cannot have more waiting requests than all together',
)

/** How long each of the three requests for a grant may take, in ms. */
export const grantRequestMsMax = 3000
/** How long a cluster gets to agree on a read of grants, in ms. It may have to replace its leader. */
export const clusterGrantsMsMax = 8000
/** Age of the newest finalized block, in ms. Ethereum finalizes after about 15 minutes. */
export const finalizedAgeMsMax = 2 * 3_600_000
/** Size of an answer of the RPC server. A block lists the hashes of its transactions. */
export const grantAnswerBytesMax = 2 ** 21

/** Bytes of a block in the log of a replicated register. A value of a PBFT cluster has at most 1 MiB. */
export const blockBytesMax = 1_000_000
/** A snapshot is due when the blocks after the last one are longer than that, and than this. */
export const tailBytesMin = 2 * 1_048_576
/** A snapshot has this many of the newest certificates, and all that expired within this time, in ms. */
export const snapshotCertificatesMin = 10_000
export const snapshotExpiredMs = 30 * dayMs
/** How long a process waits after a snapshot has not fitted into the cluster, in ms. */
export const snapshotRetryMs = 60 * minuteMs
/** How often a transaction runs if other members keep being faster, and the delays in between. */
export const commitAttemptsMax = 30
export const commitBackoff = { firstMs: 20, maxMs: 1000 }
/** How often a server asks its member for the changes of the others, in ms. */
export const replicaPollMs = 500
