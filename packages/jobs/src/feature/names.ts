// The names of jobs in permission rules and in the home.

/** The stream over which an agent submits and reads jobs. */
export const submitType = 'job-submit'
/** The stream over which a worker takes jobs. */
export const workType = 'job-work'
/** A right without a message: to see and change the jobs of other submitters. */
export const manageType = 'job-manage'
/** Tells workers that an agent has jobs. */
export const callType = 'mesh-jobs'

export const jobsFile = 'jobs.sqlite'

export const resourceOf = (queue: string): string => `job/${queue}`
