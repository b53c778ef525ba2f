// The names of jobs in permission rules and in the home.

/** The stream over which an agent submits and reads jobs. */
export const submitType = 'myelin-job-submit'
/** The queues of Myelin itself hold what belongs to users, so only an agent that may manage one reaches it. */
export const reservedQueuePrefix = 'myelin:'
/** The stream over which a worker takes jobs. */
export const workType = 'myelin-job-work'
/** A right without a message: to see and change the jobs of other submitters. */
export const manageType = 'myelin-job-manage'
/** A right without a message: to see the jobs of other submitters, and to answer them. */
export const approveType = 'myelin-job-approve'
/** A right without a message: to do everything in a broker, whose key the peer needs too. */
export const brokerType = 'myelin-job-broker'
/** Tells workers that an agent has jobs. */
export const callType = 'mesh-jobs'

export const workerHint =
  'start a worker for the queue, or check its name; for one on another agent, run "myelin trust add WORKER --add-role worker" here, and "myelin trust add KEEPER --add-role dispatcher" there'

export const jobsFile = 'jobs.sqlite'

export const resourceOf = (queue: string): string => `job/${queue}`

/** What the command of `myelin work` learns about its job. It may run `myelin` itself, which must accept them. */
export const jobVariables = [
  'MYELIN_JOB_ID',
  'MYELIN_JOB_QUEUE',
  'MYELIN_JOB_ATTEMPT',
  'MYELIN_JOB_FENCE',
  'MYELIN_JOB_FROM',
  'MYELIN_JOB_SUBMITTER',
  'MYELIN_JOB_LABELS',
] as const

export const isBrokerAddress = (at: string): boolean => /^[a-z]+:\/\//i.test(at)
