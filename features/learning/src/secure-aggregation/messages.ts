// The messages of a secure aggregation. They travel as the bodies of `coordination` requests from
// the server to the members, and of their answers. Members are numbers: their places in the roster.

import { ByteReader, ByteWriter, err, ok, type Result, utf8Encode } from '@myelin/base'
import {
  aeadTagBytes,
  ed25519PublicBytes,
  ed25519SignatureBytes,
  merkleHashBytes,
  Sha256Prefix,
  x25519Bytes,
} from '@myelin/crypto'
import { canonicalJson, checks, schemaType } from '@myelin/wire'
import { aggregationMembersMax, sharesMax } from '../limits.ts'

/** Bounds for the parameters of a task, which are those of a `task-assignment`. */
const identifierBytesMax = 256
const parametersMax = 256

const { bytes, count, finite, listOf } = checks

/** What the server proposes. Each member signs it together with its keys. */
export interface AggregationTerms {
  /** 32 random bytes that no other aggregation has. */
  readonly id: Uint8Array
  readonly round: number
  /** What `commonPart` returns for the task. So nobody is given a task that sets it apart. */
  readonly task: Uint8Array
  /** The number of values, without the one for the examples. */
  readonly values: number
  /** See `ValueScale`. */
  readonly range: number
  readonly examplesMax: number
}

/** The keys of a member for one aggregation. */
export interface MemberKeys {
  /** The Ed25519 key of the agent. */
  readonly publicKey: Uint8Array
  /** An X25519 key that encrypts the shares for this member. */
  readonly channelKey: Uint8Array
  /** An X25519 key for the masks that it has in common with its neighbours. */
  readonly maskKey: Uint8Array
  /** The agent's signature on the terms and both keys. */
  readonly signature: Uint8Array
}

const memberKeysBytes = ed25519PublicBytes + 2 * x25519Bytes + ed25519SignatureBytes

export function encodeMemberKeys(keys: MemberKeys): Uint8Array {
  const { publicKey, channelKey, maskKey, signature } = keys
  const writer = new ByteWriter(memberKeysBytes).put(publicKey).put(channelKey).put(maskKey)
  return writer.put(signature).finish()
}

export function decodeMemberKeys(encoded: Uint8Array): Result<MemberKeys, 'keys_malformed'> {
  const reader = new ByteReader(encoded)
  const keys = {
    publicKey: reader.take(ed25519PublicBytes),
    channelKey: reader.take(x25519Bytes),
    maskKey: reader.take(x25519Bytes),
    signature: reader.take(ed25519SignatureBytes),
  }
  return reader.isComplete ? ok(keys) : err('keys_malformed')
}

/** The bytes of an encrypted pair of shares. */
export const sealedSharesBytes = 2 * x25519Bytes + aeadTagBytes

const places = listOf(count, aggregationMembersMax)

/** The server names the terms, and the member answers with its keys. */
export const termsMessage = schemaType<AggregationTerms>({
  name: 'aggregation-terms',
  schema: {
    id: bytes(32),
    round: count,
    task: bytes(merkleHashBytes),
    values: count,
    range: finite,
    examplesMax: count,
  },
})

/** The encoded keys of all members, in rising order. */
export const rosterMessage = schemaType<{ readonly members: Uint8Array[] }>({
  name: 'aggregation-roster',
  schema: { members: listOf(bytes(memberKeysBytes), aggregationMembersMax) },
})

/** Shares for, or from, the neighbours `members`, encrypted and in the same order. */
export interface SealedShares {
  readonly members: number[]
  readonly sealed: Uint8Array[]
}

/** What a member sends for its neighbours, with a hash that shows whether its own seed was restored. */
export interface SharesOffer extends SealedShares {
  readonly seedHash: Uint8Array
}

export const offerMessage = schemaType<SharesOffer>({
  name: 'aggregation-offer',
  schema: {
    members: places,
    sealed: listOf(bytes(sealedSharesBytes), sharesMax),
    seedHash: bytes(merkleHashBytes),
  },
  relate: ({ members, sealed }) =>
    members.length === sealed.length ? undefined : 'lengths_differ',
})

/** Who has sent a vector, and who has sent shares but no vector. */
export interface Attendance {
  readonly present: number[]
  readonly dropped: number[]
}

export const attendanceMessage = schemaType<Attendance>({
  name: 'aggregation-attendance',
  schema: { present: places, dropped: places },
})

/** The signatures of `members` on one attendance, in the same order. */
export interface Consents {
  readonly members: number[]
  readonly signatures: Uint8Array[]
}

export const consentsMessage = schemaType<Consents>({
  name: 'aggregation-consents',
  schema: {
    members: places,
    signatures: listOf(bytes(ed25519SignatureBytes), aggregationMembersMax),
  },
  relate: ({ members, signatures }) =>
    members.length === signatures.length ? undefined : 'lengths_differ',
})

/**
 * The shares that a member gives back: of the own mask of each neighbour that is present, and of the
 * mask key of each that has dropped out.
 */
export interface OpenedShares {
  readonly members: number[]
  readonly shares: Uint8Array[]
}

export const openedMessage = schemaType<OpenedShares>({
  name: 'aggregation-opened',
  schema: { members: places, shares: listOf(bytes(x25519Bytes), sharesMax) },
  relate: ({ members, shares }) =>
    members.length === shares.length ? undefined : 'lengths_differ',
})

/** The task of a private round, with the shares that the neighbours have sent. */
export interface PrivateTask extends SealedShares {
  readonly taskId: string
  readonly parameters: Record<string, number | string | boolean>
  /** The weights to train, as little-endian 32-bit floats. */
  readonly weights: Uint8Array
}

export const taskMessage = schemaType<PrivateTask>({
  name: 'aggregation-task',
  schema: {
    taskId: checks.text(identifierBytesMax),
    parameters: checks.mapOf(
      checks.either(checks.either(finite, checks.text(identifierBytesMax)), checks.flag),
      parametersMax,
      identifierBytesMax,
    ),
    weights: bytes(),
    members: places,
    sealed: listOf(bytes(sealedSharesBytes), sharesMax),
  },
  relate: ({ members, sealed }) =>
    members.length === sealed.length ? undefined : 'lengths_differ',
})

/**
 * Returns a hash of the weights and of all parameters but the shard. If the server could give members
 * different tasks, it could make those of all but one give no change, and read the change of that one
 * in the sum (Pasquini et al. 2022, "Eluding Secure Aggregation in Federated Learning via Model
 * Inconsistency"). A caller that has hashed the weights already passes `hashed`.
 */
export function commonPart(
  { parameters, weights }: Pick<PrivateTask, 'parameters' | 'weights'>,
  hashed: Sha256Prefix = new Sha256Prefix().add(weights),
): Uint8Array {
  const { shardIndex: _, ...common } = parameters
  return hashed.digest(utf8Encode(canonicalJson(common)))
}

/** The actions of the `coordination` requests, in their order. The answers have the same action. */
export const aggregationActions = {
  terms: 'aggregation-terms',
  roster: 'aggregation-roster',
  task: 'aggregation-task',
  attendance: 'aggregation-attendance',
  consents: 'aggregation-consents',
} as const

export type AggregationStep = keyof typeof aggregationActions
