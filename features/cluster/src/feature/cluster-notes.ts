// What a member notes beside its log: its lineage and identity, whom to believe if the log gets damaged, and who
// was removed.

import { PoisoningMutex } from '@myelin/base'
import { nodesOf, type ReplicaStorage, type Snapshot } from '@myelin/consensus'
import { type ClusterKind, keepKind } from '@myelin/engines/replicas'
import { rememberedMax } from '../limits.ts'

export class ClusterNotes {
  kind: ClusterKind
  readonly #folder: string | undefined
  readonly #writeMutex = new PoisoningMutex()
  /** The folder may be deleted by then, and a note would create it again. */
  #isClosed = false

  constructor(folder: string | undefined, kind: ClusterKind) {
    this.#folder = folder
    this.kind = kind
  }

  /** Resolves when it is on the disk. Nobody has to wait for that. */
  note(changes: Partial<ClusterKind>): Promise<void> {
    const kind = { ...this.kind, ...changes }
    const folder = this.#folder
    if (JSON.stringify(kind) === JSON.stringify(this.kind)) return this.#writeMutex.settled()
    this.kind = kind
    if (folder === undefined || this.#isClosed) return this.#writeMutex.settled()
    const written = this.#writeMutex.run(() => keepKind(folder, kind))
    // The next save fails with it.
    written.catch(() => {})
    return written
  }

  noteMembers(lastMembers: readonly string[]): void {
    const { lastMembers: before = this.kind.members, formerMembers: earlier = [] } = this.kind
    if (lastMembers.length === 0) return
    const former = [...new Set([...earlier, ...before])].filter((one) => !lastMembers.includes(one))
    void this.note({ lastMembers, formerMembers: former.slice(-rememberedMax) })
  }

  /** Every save waits for the notes, so a log is never on the disk without its lineage. */
  around(storage: ReplicaStorage): ReplicaStorage {
    const note = (snapshot: Snapshot | undefined) => {
      // The snapshots of PBFT name the founders.
      if (snapshot !== undefined && this.kind.tolerates === 'crashes')
        this.noteMembers(nodesOf(snapshot.mark.members))
      return this.#writeMutex.settled()
    }
    return {
      load: async () => {
        const saved = await storage.load()
        await note(saved?.snapshot)
        return saved
      },
      save: (saving) => note(saving.snapshot).then(() => storage.save(saving)),
      close: async () => {
        this.#isClosed = true
        await this.#writeMutex.settled().catch(() => {})
        await storage.close()
      },
    }
  }
}
