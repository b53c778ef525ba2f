// Planted bugs of job queues, which the trial of kills must find (see list.ts).

const states = 'features/jobs/src/keeper/job-states.ts'
const commits = 'packages/storage/src/group-commit.ts'

export const plantedJobBugs = [
  {
    name: 'jobs-no-fence',
    what: 'a worker that wakes up after its lease still delivers its result',
    edits: [
      {
        file: states,
        find: 'const isOwn = entry?.fence === fence && entry.worker === worker',
        replace: 'const isOwn = entry !== undefined',
      },
      {
        file: 'features/jobs/src/keeper/report-checks.ts',
        find: 'proven.ok && proven.value.worker === entry.worker && proven.value.fence === entry.fence',
        replace: 'proven.ok',
      },
      {
        file: 'features/jobs/src/holds.ts',
        find: 'const all = [...this.#held.values()]\n    this.#held.clear()',
        replace: 'const all: Held[] = []',
      },
    ],
    by: { trial: 'a stale attempt has made its result' },
  },
  {
    name: 'jobs-confirmed-early',
    what: 'a keeper confirms jobs before it has committed them',
    edits: [
      {
        file: commits,
        find: 'if (this.#group === undefined) return this.#syncing?.promise ?? Promise.resolve()',
        replace: 'if (this.#group === undefined || this.#isOpen) return Promise.resolve()',
      },
      {
        file: commits,
        find: 'return new Promise((resolve) => setImmediate(resolve))',
        replace: 'return new Promise((resolve) => setTimeout(resolve, 200))',
      },
    ],
    by: { trial: 'JOB_UNKNOWN' },
  },
]
