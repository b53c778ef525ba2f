// Runs jobs side by side, the longest first, each when those that it needs have succeeded.

export interface Job {
  readonly name: string
  readonly expectedMs: number
  /** It begins before all others, because its failure is worth hearing early. */
  readonly isUrgent?: boolean
  /** It runs when no other job can. */
  readonly isExclusive?: boolean
  /** Names of other jobs. */
  readonly needs: readonly string[]
  /** Resolves to whether the jobs that need it can run. */
  run(): Promise<boolean>
}

/** Resolves to the jobs that could not run, because one that they need has failed. */
export async function runJobs(jobs: readonly Job[], workers: number): Promise<readonly Job[]> {
  /** A job is as long as the longest chain that it begins. */
  const chainMs = (job: Job): number =>
    job.expectedMs +
    Math.max(0, ...jobs.filter(({ needs }) => needs.includes(job.name)).map(chainMs))
  const lengths = new Map(jobs.map((job) => [job, chainMs(job)]))
  const rank = (job: Job): number =>
    job.isUrgent ? Number.MAX_SAFE_INTEGER : (lengths.get(job) ?? 0)
  const waiting = jobs.toSorted((one, other) => rank(other) - rank(one))
  const succeeded = new Set<string>()
  const running = new Set<Promise<void>>()
  for (;;) {
    const ready = waiting.filter(({ needs }) => needs.every((name) => succeeded.has(name)))
    const next = ready.find(({ isExclusive }) => !isExclusive) ?? ready[0]
    const hasRoom = running.size < (next?.isExclusive ? 1 : workers)
    const [job] = next !== undefined && hasRoom ? waiting.splice(waiting.indexOf(next), 1) : []
    if (job !== undefined) {
      const done: Promise<void> = job.run().then((isGood) => {
        if (isGood) succeeded.add(job.name)
        running.delete(done)
      })
      running.add(done)
    } else if (running.size > 0) await Promise.race(running)
    else return waiting
  }
}
