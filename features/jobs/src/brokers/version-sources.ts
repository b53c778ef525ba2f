// Leaves the jobs of other versions to their workers (job-versions.ts). A worker that picks one moves it
// to a source for that version, and no longer picks from there. All other workers still do.

import { highestVersion, versionOf } from '../job-versions.ts'
import type { JobEntry } from '../keeper/job-entry.ts'
import { workerFlag } from './flags.ts'
import type { RecordStore } from './record-store.ts'
import { versionIn, type WorkerRegistry } from './worker-registry.ts'

interface SourceParts {
  readonly records: RecordStore
  readonly registry: WorkerRegistry
}

/** Stands for the jobs that no version has begun. */
const anyVersion = 'any'

export class VersionSources {
  readonly #registration: string
  readonly #parts: SourceParts
  readonly #foreign = new Map<number | typeof anyVersion, string>()

  constructor(registration: string, parts: SourceParts) {
    this.#registration = registration
    this.#parts = parts
  }

  get excluded(): readonly string[] {
    return [...this.#foreign.values()]
  }

  /** Whether a higher version gets the new jobs, by the last view of the registry. */
  get isOutdated(): boolean {
    const { registry } = this.#parts
    const staying = registry
      .inQueueOf(this.#registration)
      .filter((name) => !registry.last.flags.has(workerFlag(name, 'draining')))
    return highestVersion(staying.map(versionIn)) > versionIn(this.#registration)
  }

  /** Undefined if this worker may run the job. */
  foreignSource(job: JobEntry): string | undefined {
    const version = versionOf(job) ?? anyVersion
    if (version === anyVersion ? !this.isOutdated : version === versionIn(this.#registration))
      return undefined
    const source = this.#parts.records.link.key.nameOf(`version ${version}`).slice(0, 16)
    this.#foreign.set(version, source)
    return source
  }

  /** Returns true if this worker takes new jobs again. */
  readmit(): boolean {
    return this.#foreign.has(anyVersion) && !this.isOutdated && this.#foreign.delete(anyVersion)
  }
}
