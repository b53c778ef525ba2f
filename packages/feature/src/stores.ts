// The files of a feature, and what backups and restores do with them.

/** A home that has this file runs only with `isolation`. */
export const isolationFileName = 'dark.json'
/** In the home, with an empty file for each peer that must not see the agent's address. */
export const hiddenFolder = 'hidden-peers'
/** The document with the dark names that the agent has called. It lies in the database of the home, if that has one. */
export const calledNamesPath = 'myelin-dark-names.json'

export interface FeatureStore {
  /** A file or folder in the home, with slashes. Built-in features may have one `*` in the name of a file. */
  readonly path: string
  /** False if its existence does not mean that the feature is in use. Otherwise the feature opens with the agent. */
  readonly opensFeature?: boolean
  /** True if each of its folders is the home of another agent. Backups and restores treat it as one. */
  readonly holdsHomes?: boolean
  /** True if it stays when the feature ends, because it keeps the agent from breaking a promise later. */
  readonly outlivesEnd?: boolean
  /**
   * `one`: the agent locks the store before the feature opens, and refuses a second process.
   * `own lock`: the feature does that itself. `several`: processes may change it at the same time.
   */
  readonly writers: 'one' | 'own lock' | 'several'
  /**
   * How a backup saves its files while the feature runs, perhaps in another process. `copy` uses the
   * online backup for SQLite. `never` is for one-time keys and votes. A function resolves with false
   * for a file that needs no more than `copy`.
   */
  readonly save: 'copy' | 'never' | ((from: string, to: string) => Promise<boolean>)
  /**
   * For files of a built-in feature that are neither databases nor JSON. It may be called while another process
   * writes them, and resolves with undefined for a sound one.
   * @internal
   */
  findDamage?(
    path: string,
  ): Promise<{ readonly reason: string; readonly advice: string } | undefined>
  /** What a restored agent does with it. The feature's `restore` makes that true. */
  readonly restore: 'goes on' | 'catches up' | 'starts anew'
}

/** A home that is being restored, or a home inside it. Its agent does not run. */
export interface Restoring {
  /** The new home. */
  readonly folder: string
  /** The files that the backup has of this home, by their paths in it, with slashes. */
  readonly names: readonly string[]
  /** All agents that share this state are restored, so none is left from which this one could catch up. */
  readonly isWholeCluster: boolean
  /** The home that the backup was made of, if it can still be read. It may have been compromised, so take nothing from it that grants a right. */
  readonly original?: string | undefined
  /** Lets no job of the home start until its owner confirms the restore. */
  holdJobs(): void
  /** Moves a folder of the home out of the way, and returns its new name. */
  setAside(name: string): Promise<string>
}

/** Whether a file of the home, by its path with slashes, belongs to a store. */
export function isInStore({ path }: FeatureStore, name: string): boolean {
  const [head = '', tail] = path.split('*')
  if (tail !== undefined)
    return name.startsWith(head) && name.slice(head.length).endsWith(tail) && !name.includes('/')
  return name === path || name.startsWith(`${path}/`)
}
