// What the members of a PBFT cluster sign, save and say to each other (Castro and Liskov 1999, section 4).

import type { NodeId } from '../raft/membership.ts'

/** The hash of a batch or a state, as hexadecimal digits. */
export type Digest = string

/** A command with the signature of its client, so that no member can invent one. */
export interface Request {
  readonly client: NodeId
  /** Rises with each request of the client. A number takes effect once. */
  readonly number: number
  readonly command: Uint8Array
  readonly signature: Uint8Array
}

/** Requests that are ordered together. An empty batch fills a gap that a view change has left. */
export type Batch = readonly Request[]

export interface Signed {
  readonly node: NodeId
  readonly signature: Uint8Array
}

/**
 * What a member vouches for: a batch at a sequence number, the state after one, or the members from then on
 * with that state.
 */
export interface Statement {
  readonly kind: 'prepare' | 'checkpoint' | 'members'
  /** Only batches depend on the view. Other statements have the first one of their epoch. */
  readonly view: number
  readonly sequence: number
  readonly digest: Digest
}

export interface Vote extends Statement, Signed {}

/** Votes of several members for the same statement. */
export interface Certificate extends Statement {
  readonly signatures: readonly Signed[]
}

/** What a member knows when it gives up a view. */
export interface ViewChange extends Signed {
  readonly view: number
  /** Undefined before the first checkpoint. */
  readonly stable: Certificate | undefined
  /** One for each later sequence number that it has prepared. */
  readonly prepared: readonly Certificate[]
}

/** The view changes from which all members derive how the view begins. Its primary signs the choice. */
export interface NewView extends Signed {
  readonly view: number
  readonly changes: readonly ViewChange[]
}

/** How an epoch ends: what a quorum of its members says of the next one. */
export interface Succession {
  readonly members: readonly NodeId[]
  /** The hash of the state with which the next epoch begins. */
  readonly state: Digest
  readonly certificate: Certificate
}

/** Two votes that exclude each other. All who know the key of their author can check them. */
export interface Evidence {
  readonly first: Vote
  readonly second: Vote
}

/** The sender is known from the session that a message came through. */
export type PbftMessage =
  | { readonly kind: 'request'; readonly request: Request }
  /** The pre-prepare of the paper. The signature is the primary's vote for the batch. */
  | {
      readonly kind: 'propose'
      readonly view: number
      readonly sequence: number
      readonly batch: Batch
      readonly signature: Uint8Array
    }
  /** `proposal` passes on the vote of the primary, so that two different proposals come to light. */
  | { readonly kind: 'prepare'; readonly vote: Vote; readonly proposal: Vote | undefined }
  | {
      readonly kind: 'commit'
      readonly view: number
      readonly sequence: number
      readonly digest: Digest
    }
  | { readonly kind: 'checkpoint'; readonly vote: Vote }
  | { readonly kind: 'view-change'; readonly change: ViewChange }
  | { readonly kind: 'new-view'; readonly newView: NewView }
  | { readonly kind: 'evidence'; readonly evidence: Evidence }
  /** Tells how far the sender is. Others answer with what it lacks. */
  | {
      readonly kind: 'status'
      readonly view: number
      readonly isActive: boolean
      readonly stable: number
      readonly executed: number
    }
  | { readonly kind: 'executed'; readonly sequence: number; readonly batch: Batch }
  | { readonly kind: 'stable'; readonly certificate: Certificate }
  | { readonly kind: 'ask-batch'; readonly sequence: number; readonly digest: Digest }
  | { readonly kind: 'batch'; readonly sequence: number; readonly batch: Batch }
  | { readonly kind: 'ask-state'; readonly sequence: number }
  | { readonly kind: 'state'; readonly sequence: number; readonly state: Uint8Array }
  /** Tells one that is in an earlier epoch how that has ended. */
  | { readonly kind: 'succession'; readonly succession: Succession }
  /** The sender would give up this view if others did. */
  | { readonly kind: 'suspect'; readonly view: number }

/** One kind of message. */
export type PbftMessageOf<Kind extends PbftMessage['kind']> = Extract<
  PbftMessage,
  { readonly kind: Kind }
>

/** What a member must have on disk before it sends the messages that depend on it. */
export type PbftRecord =
  /** It votes in no earlier view. */
  | { readonly kind: 'view'; readonly view: number }
  | { readonly kind: 'new-view'; readonly newView: NewView }
  | { readonly kind: 'batch'; readonly sequence: number; readonly batch: Batch }
  | { readonly kind: 'vote'; readonly vote: Vote }
  | { readonly kind: 'prepared'; readonly certificate: Certificate }
  /** The batch has taken effect here. No message depends on this record, so it may follow later. */
  | { readonly kind: 'decided'; readonly sequence: number; readonly digest: Digest }
  | { readonly kind: 'state'; readonly vote: Vote; readonly state: Uint8Array }
  | { readonly kind: 'stable'; readonly certificate: Certificate }
  /** Its own requests may have numbers up to this one. */
  | { readonly kind: 'numbers'; readonly upTo: number }
  /** The next epoch has begun. Only numbers count of what was saved before. */
  | { readonly kind: 'succession'; readonly succession: Succession }

/** Why a message was refused. */
export type PbftFault =
  | 'pbft_sender_unknown'
  | 'pbft_client_unknown'
  | 'pbft_signature_invalid'
  | 'pbft_certificate_invalid'
  | 'pbft_wrong_view'
  | 'pbft_not_primary'
  | 'pbft_outside_window'
  | 'pbft_too_large'
  | 'pbft_command_refused'
  | 'pbft_conflict'
  | 'pbft_unasked'
  | 'pbft_too_often'
