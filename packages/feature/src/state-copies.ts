// Replicated state that a lock hands from one holder to the next. The feature that has the copies and
// the one that has the locks meet here, and know nothing of each other.

/** This agent's copy of some state that several agents change, such as a vault. */
export interface StateCopy {
  /** The same at all agents. */
  readonly id: string
  /** Resolves when its changes so far are on the disk. */
  settled(): Promise<void>
  /** Names all that the copy has. */
  version(): string
  /** True also for what is no version of this state. */
  has(version: string): boolean
  /**
   * Fetches a version, or without one what the reachable agents have. Gives up when nothing arrives for
   * a while, and on `signal`. Resolves with whether it has got that.
   */
  catchUp(version: string | undefined, signal: AbortSignal): Promise<boolean>
  /** Gives reachable agents a moment to get the changes of this copy. Never rejects. */
  spread(): Promise<void>
  /** Calls `check` before each change by this agent. What it throws refuses the change. */
  guardWrites(check: () => void): Disposable
  /** The error for a change under a lock, while the copy lacks what an earlier holder had. */
  behindError(missing: { readonly lock: string; readonly agent: string }): Error
}

export interface StateCopiesCore {
  /** A feature adds its source when it is attached. A source loads nothing for an agent without copies. */
  readonly copySources: Set<() => Promise<readonly StateCopy[]>>
}
