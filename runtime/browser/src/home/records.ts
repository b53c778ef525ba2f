// Bytes by their keys, of which several can be changed in one step.

/** Undefined deletes a record. */
export type RecordChanges = ReadonlyMap<string, Uint8Array | undefined>

/** The first segment of a key, for the records that peers can cause. */
export type HomePart = 'mail' | 'groups' | 'vaults'

export interface Records {
  /** The records whose keys begin with `prefix`, in the order of the keys. */
  read(prefix: string): Promise<readonly (readonly [key: string, value: Uint8Array])[]>
  /** Makes all changes or none, in the order of the calls. Resolves when they survive a crash. */
  write(changes: RecordChanges): Promise<void>
  /** Why changes wait to be written; see `watchRecovery`. */
  readonly failure?: Error | undefined
  /** Records with this method keep the changes of a failed write, and call `recovered` when all are stored. */
  watchRecovery?(recovered: () => void): void
  /** An error if the share of this part has no room for so many more bytes. */
  shortageOf?(part: HomePart, bytes: number): Error | undefined
}
