// What a replica needs of the log in the cluster. The methods throw `AUTHORITY_MEMBERS`.

export interface LogUpdate {
  /** The name of the last block. */
  readonly head: string | undefined
  /** The oldest first. */
  readonly blocks: readonly string[]
  /** Whether the blocks begin with a snapshot, because the earlier ones are gone. */
  readonly isSnapshot: boolean
  /** The fingerprints of the keys of which the member has a share. */
  readonly keys: readonly string[]
}

export interface AppendOptions {
  /** The blocks hold the whole register, so the earlier ones can go. */
  readonly isSnapshot?: boolean
  /** The snapshot replaces whatever the cluster holds. */
  readonly overwrites?: boolean
}

export interface RegisterLog {
  /** Returns the blocks after a position. With `isLocal`, the member answers alone, and may lag. */
  read(after: string | undefined, isLocal: boolean): Promise<LogUpdate>
  /** Appends all blocks or none. Resolves with the new head, or undefined if that was not `after`. */
  append(
    after: string | undefined,
    blocks: readonly string[],
    options?: AppendOptions,
  ): Promise<string | undefined>
}
