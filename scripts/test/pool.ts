// Runs jobs side by side, the longest first, each when those that it needs have succeeded.

export interface Job {
  readonly name: string
  readonly expectedMs: number
  /** It begins before all others, because its failure is worth hearing early. */
  readonly isUrgent?: boolean
  /** It runs when no other job can. */
  readonly isExclusive?: boolean
  /** How many workers it counts as; 1 by default. */
  readonly weight?: number
  /** Names of other jobs. */
  readonly needs: readonly string[]
  /** Resolves to whether the jobs that need it can run. */
  run(): Promise<boolean>
}

/** Lets a pool grow while its jobs leave the machine idle. */
export interface Overbooking {
  readonly workersMax: number
  /** Resolves when there is time for one more job. */
  idle(signal: AbortSignal): Promise<void>
}

/** Resolves to the jobs that could not run, because one that they need has failed. */
export async function runJobs(
  jobs: readonly Job[],
  workers: number,
  overbooking?: Overbooking,
): Promise<readonly Job[]> {
  const waiting = byRank(jobs)
  const succeeded = new Set<string>()
  const running = new Map<Promise<void>, Job>()
  let isIdle = false
  for (;;) {
    const ready = waiting.filter(({ needs }) => needs.every((name) => succeeded.has(name)))
    const job = ready.find(({ isExclusive }) => !isExclusive) ?? ready[0]
    const load = [...running.values(), job].reduce((sum, one) => sum + weightOf(one), 0)
    if (job !== undefined && (running.size === 0 || load <= workers || isIdle)) {
      waiting.splice(waiting.indexOf(job), 1)
      const done: Promise<void> = job.run().then((isGood) => {
        if (isGood) succeeded.add(job.name)
        running.delete(done)
      })
      running.set(done, job)
      isIdle = false
    } else if (running.size === 0) return waiting
    else {
      // An idle moment says nothing about the room for a heavy job.
      const mayGrow = overbooking && weightOf(job) === 1 && load <= overbooking.workersMax
      const stop = new AbortController()
      const idle = mayGrow ? [overbooking.idle(stop.signal).then(() => true)] : []
      isIdle = (await Promise.race([...running.keys(), ...idle])) === true
      stop.abort()
    }
  }
}

function weightOf(job: Job | undefined): number {
  return job === undefined || job.isExclusive ? Number.POSITIVE_INFINITY : (job.weight ?? 1)
}

function byRank(jobs: readonly Job[]): Job[] {
  /** A job is as long as the longest chain that it begins. */
  const chainMs = (job: Job): number =>
    job.expectedMs +
    Math.max(0, ...jobs.filter(({ needs }) => needs.includes(job.name)).map(chainMs))
  const lengths = new Map(jobs.map((job) => [job, chainMs(job)]))
  const rank = (job: Job): number =>
    job.isUrgent ? Number.MAX_SAFE_INTEGER : (lengths.get(job) ?? 0)
  return jobs.toSorted((one, other) => rank(other) - rank(one))
}
