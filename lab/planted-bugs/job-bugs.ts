// Planted bugs of job queues, which the trial of kills must find (see list.ts).

export const plantedJobBugs = [
  {
    name: 'jobs-no-fence',
    what: 'a worker that wakes up after its lease still delivers its result',
    by: { trial: 'a stale attempt has made its result' },
  },
  {
    name: 'jobs-confirmed-early',
    what: 'a keeper confirms jobs before it has committed them',
    by: { trial: 'JOB_UNKNOWN' },
  },
]
