// Bytes by their keys, of which several can be changed in one step.

/** Undefined deletes a record. */
export type RecordChanges = ReadonlyMap<string, Uint8Array | undefined>

export interface Records {
  /** The records whose keys begin with `prefix`, in the order of the keys. */
  read(prefix: string): Promise<readonly (readonly [key: string, value: Uint8Array])[]>
  /** Makes all changes or none, in the order of the calls. Resolves when they survive a crash. */
  write(changes: RecordChanges): Promise<void>
}
