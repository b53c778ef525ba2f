// What groups need from the agent.

import type { Clock, Logger, Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Drain } from '@myelin/mail/reading'
import type { CommitOrder } from './epochs/commit-order.ts'
import type { GroupIdentity, GroupMember } from './member.ts'

/**
 * Stores records by key. They contain keys of groups, so a store on disk has to encrypt them
 * (`sealedGroupStore`).
 */
export interface GroupStore {
  /** Returns all records whose key begins with `prefix`. */
  read(prefix: string): Promise<readonly (readonly [key: string, value: Uint8Array])[]>
  /**
   * Writes all changes or none, and resolves when they are durable. Undefined deletes a record, if
   * possible without a trace.
   */
  write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void>
  /** Why nothing can be written at the moment; see `watchRecovery`. */
  readonly failure?: Error | undefined
  /**
   * For a store that recovers after a failed write. It first writes all changes that it has been
   * given, including those of that write, and then calls `recovered`. A store without this method
   * is not used again after a failure.
   */
  watchRecovery?(recovered: () => void): void
}

/**
 * Sends a frame to another agent, at some time and in order for each receiver. Resolves when the
 * frame was taken over, which may be long before it arrives. With `stored`, it resolves when the
 * receiver has it, and rejects if the receiver refuses it.
 */
export type GroupPost = (to: AgentId, frame: Uint8Array, receipt?: 'stored') => Promise<void>

/** The parts of `Groups`. */
export interface GroupParts {
  readonly self: GroupIdentity
  readonly store: GroupStore
  readonly post: GroupPost
  readonly clock: Clock
  /** Lets a closing agent wait for the loops of readers. @internal */
  readonly drain?: Drain | undefined
  readonly random: Random
  readonly logger: Logger
  /**
   * Returns why an agent must not join through an invitation by this one, such as a revoked
   * certificate.
   */
  readonly objects?: ((newcomer: GroupMember) => string | undefined) | undefined
  /** Whether the owner has shut an agent out. Its invitations are dropped; see `Groups.review`. */
  readonly isShut?: ((agent: AgentId) => boolean) | undefined
  /**
   * Whether a member may send messages of this type to this agent, as in a session. Without a type,
   * it is about votes and proposals. By default everything is allowed. After `later`, the member
   * sends the message again. `forwarding` is set if another member has brought the message.
   */
  readonly hears?:
    | ((
        member: AgentId,
        type: string | undefined,
        bytes: number,
        forwarding?: { readonly by: AgentId; readonly sender: GroupMember },
      ) => boolean | 'later')
    | undefined
  /** The default is `deterministicOrder`. */
  readonly order?: CommitOrder | undefined
}
