// The interface of an engine, which keeps sealed parcels until their recipients fetch them. An
// engine learns what a relay learns, and is trusted no more than one: the seal protects the
// content, the sender's outbox sends again what was lost, and the recipient's numbers reveal
// repeats.

import type { AgentId } from '@myelin/identity'
import type { EngineError } from './errors.ts'

/**
 * The recipient's answer to a parcel: `done` removes it from the engine, `later` means that there
 * is no room now and that it should come again.
 */
export type Taking = 'done' | 'later'

/** A broker that keeps sealed mail. */
export interface MailEngine extends AsyncDisposable {
  /** The name of the broker, for messages and the log. */
  readonly name: string
  /** Whether the engine is connected. */
  readonly isOpen: boolean
  /** Why it is not connected, or has lately refused a parcel. */
  readonly trouble?: EngineError | undefined
  /** A risk or a limit of a server that works, and what to do about it. */
  readonly warning?: { readonly says: string; readonly mend: string } | undefined
  /** Names the data of the server. It changes when the server has lost them. */
  readonly storeId?: string | undefined
  /** Calls `changed` each time that `isOpen` or `storeId` has changed, until you dispose the result. */
  watch(changed: () => void): Disposable
  /**
   * Hands a parcel to the engine, and resolves when it is on the engine's disk. A parcel with the
   * same `id` that comes again within 10 minutes is kept once. Throws `ENGINE_FULL` or
   * `ENGINE_UNREACHABLE`; after the second, the engine may have kept the parcel all the same.
   */
  keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void>
  /**
   * Gives each parcel for the agent `self` to `take`, in the order of arrival, until you dispose
   * the result. A parcel comes again where `take` fails or the engine does not learn that it was
   * taken.
   */
  fetch(self: AgentId, take: (sealed: Uint8Array) => Promise<Taking>): AsyncDisposable
  /** Stores the newest peer record of an agent, for others to find. */
  tellRecord(agent: AgentId, encoded: Uint8Array): Promise<void>
  /** Finds the newest peer record of an agent; undefined where there is none. */
  findRecord(agent: AgentId): Promise<Uint8Array | undefined>
  /** Stores the newest certificate of an agent, for those that have no session with it. */
  tellCertificate?(agent: AgentId, encoded: Uint8Array): Promise<void>
  /** Finds the newest certificate of an agent, unverified; undefined where there is none. Rejects without an answer. */
  findCertificate?(agent: AgentId): Promise<Uint8Array | undefined>
}
