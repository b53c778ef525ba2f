// The limits of jobs.

import { assert, kib, mib } from '@myelin/base'

const second = 1000
const day = 86_400 * second

/** Bytes of a queue's name, and of an idempotency or affinity key. */
export const queueBytesMax = 128
export const keyBytesMax = 512
/** Bytes of an input or result, of a checkpoint and of a part, as MessagePack. */
export const valueBytesMax = 8 * mib
export const checkpointBytesMax = 4 * mib
export const partBytesMax = mib
/** The number of parts of one job, and the bytes of all that it writes. */
export const partsMax = 1_000_000
export const partsBytesMax = 1024 * mib
/** Characters of the reason for which an attempt has failed. */
export const reasonLengthMax = 2000
/** Characters of the stack of a failed attempt, and the causes that it includes. */
export const stackLengthMax = 4000
export const causesMax = 4

export const attemptsDefault = 5
export const attemptsMax = 1000
/** Priorities reach from the negative of this to this. */
export const priorityMax = 1_000_000
/** The delay after the first failure, in ms, and the most to which later ones grow. */
export const backoffMsDefault = second
export const backoffMsMax = 600 * second
/** The longest delay, time limit, or time for which a job is kept, in ms. */
export const spanMsMax = 3660 * day
export const keepMsMin = second
export const keepMsDefault = 7 * day

/** A job with more than one attempt may lose at least this many workers in a row. */
export const lossesMin = 3
/** A job that saves new checkpoints may lose this many times as many workers. */
export const progressFactor = 5
/** Handovers without a new checkpoint after which a job is dead. */
export const handoversMax = 100
/** Failures at failing workers that one job is forgiven. */
export const excusedMax = 100
/** The workers that a job remembers as having failed it. */
export const failedWorkersMax = 16
/** The shortest and longest time for which the job of a lost worker is isolated, in ms. */
export const isolationMs = { min: 30 * second, max: day } as const
/** A worker is failing when it has failed this many different jobs since its last success. */
export const failingJobsMin = 3
/** The pause of a failing worker, which doubles with each further failure. */
export const cooldown = { firstMs: second, maxMs: 30 * second } as const
/** How long a retry waits for a better worker that has a free slot, and for a busy one, in ms. */
export const preferenceMs = { idle: 2 * second, busy: 600 * second } as const
/** How long a worker that has left is expected back, in ms. */
export const departureMs = 30 * second
/** How often jobs that wait for a better worker or a confirmed restore are looked at, in ms. */
export const dealAgainMs = 500
/** The retries that are looked at beyond those for which there is room. */
export const retriesLookedMax = 64
/** How long a worker keeps attempts after their lease for an absent backend, in ms. */
export const retentionMs = {
  finished: 7 * day,
  unfinished: 3600 * second,
  volatile: 60 * second,
} as const
/** How long all slots must wait for jobs of their own queue before health warns, in ms. */
export const deadlockMs = 2 * second

/** Bytes of the name of a step or wait, and of the type of a message. */
export const stepNameBytesMax = 128
/** The steps and waits of one job. */
export const stepsMax = 10_000
/** Bytes of a step's result with its parts, and what each part counts beside its value. */
export const stepBytesMax = 8 * mib
/** A program gets the stored calls of a job in pages of this size, unless one result is larger. */
export const storedPageBytes = mib
export const stepPartBytes = 12
/** The messages to one job, and the bytes of each. */
export const messagesMax = 1000
export const messageBytesMax = 64 * kib
/** Bytes of the mesh pass and of the certificate that are stored with a message. */
export const credentialBytesMax = 64 * kib
/** Bytes of what a wait asks. */
export const questionBytesMax = 64 * kib
/** Bytes of what a failed step keeps of its error, and the characters of each of its fields. */
export const causeBytesMax = 64 * kib
export const causeFieldLengthMax = 200
export const causeFieldsMax = 16
/** A second cancellation ends a job that cleans up, once the first is this old, in ms. */
export const cleanUpMsMin = 60 * second
/** A run with fewer steps and waits is cheap to replay, and does not stay in memory. */
export const keptCallsMin = 16
/** The sleeping runs that one worker has in memory, the bytes of their journals, and for how long in ms. */
export const keptRunsMax = 1000
export const keptBytesMax = 256 * mib
export const keepRunsMsDefault = 600 * second
/** How long a worker that skips time still waits for a message, in ms. */
export const skippedWaitMs = second
/** The least time after which a job looks again at a message that its worker has not accepted, in ms. */
export const recheckMsMin = 2 * second
/** The types of messages that a sleeping job names. With so many, any message wakes it. */
export const awaitedTypesMax = 16
/** The children of one job that have not ended, and the generations below a submitted job. */
export const childrenMax = 1000
export const childDepthMax = 16
/** Bytes of all steps, messages and children's results of one job. A run has them in memory. */
export const journalBytesMax = 64 * mib
/** A child takes three entries, and one more or two after each `retry` of its parent. */
export const journalLengthMax = 5 * stepsMax
export const entryBytesMax = valueBytesMax + 16 * kib
/** The entries in one report, and in one page. */
export const reportedEntriesMax = 32
export const pageEntriesMax = 1024
/** The longest delay of `retryAfter` in ms, and how often it is free without a new step. */
export const retryAfterMsMax = day
export const freeRetriesMax = 100

/** The version of a worker without that option, and the highest one. */
export const firstVersion = 1
export const versionMax = 2 ** 31 - 1
/** How long a worker of a later version waits for its backends to know it before it is ready, in ms. */
export const announcementMs = 10 * second
/** The first and the longest time after which a job whose code has changed tries a worker again, in ms. */
export const changedCodeMs = { first: second, max: 60 * second } as const
/**
 * How long a replay waits for a stored call that its handler has not come to, in ms. It holds a slot meanwhile,
 * so a job that already asks about changed code gets less.
 */
export const replayGraceMs = { first: 3 * second, again: 250 } as const
/** What a job stays awake beyond the time that its handler has awaited something else, in ms. */
export const sleepSlackMs = { min: second, max: 60 * second } as const
/** The jobs for which a worker remembers that time, and its tries to wake one. */
export const sleepDelaysMax = 10_000
export const wakeTriesMax = 8
/** The stored calls that a report of changed code names. It counts the others. */
export const namedCallsMax = 5
/** The choices of one wait. Each is as long as a name. */
export const choicesMax = 16
/** The first and the longest pause between two looks at a tree of jobs whose time is skipped, in ms. */
export const treeLookMs = { first: 10, max: 200 } as const
/** How long a job in each state keeps the rest of its tree from skipping time, in ms. */
export const treeStallMs = { waiting: 2 * second, running: 10 * second } as const

/** The labels of one job, and the bytes of the name and of the value of each. */
export const labelsMax = 16
export const labelNameBytesMax = 64
export const labelBytesMax = 256
/** A keeper remembers so many jobs that have labels, so that it looks up none for the others. */
export const labelledJobsMax = 100_000
/** The digits from which a search finds an id by its start, and by its end. */
export const idStartLengthMin = 4
export const idEndLengthMin = 8

/** The starts of a rate limit, and its period in ms. */
export const rateStartsMax = 1_000_000
export const ratePeriodMsMin = 100
export const ratePeriodMsMax = 31 * day
/** The starts in one of so many slices of a period count as of the last of them. */
export const rateSlices = 64

/** Bytes of a cron expression, and of the name of a time zone. */
export const cronBytesMax = 256

export const concurrencyMax = 10_000
/** How long a handler keeps its slot after its signal has aborted, in ms. */
export const graceMsDefault = 5 * second
/** How long a closing worker waits for its handlers, and then for its last reports, in ms. */
export const drainMsDefault = 10 * second
export const farewellMs = 2 * second
/** The shortest time for which a program at the door may promise to be heard, in ms. */
export const programLeaseMsMin = 200
/** How long a call waits for a keeper that does not answer, in ms. */
export const callMsDefault = 30 * second
/** The tries of one call whose transfer does not count towards that time. */
export const meteredTriesMax = 4
/** So many bytes from a far keeper may be urgent messages that hold up its answer. */
export const overtakingBytesMax = 32 * mib
/** Between these amounts, the traffic of a far worker makes its keeper wait beyond a time limit. */
export const transitBytes = { min: 16 * kib, max: 64 * mib } as const
/** How long a keeper that has said that it has jobs may hold a worker's free slots, in ms. */
export const reservationMs = second
/** How long a handler may yield parts, or a stream take calls, without a turn of the event loop, in ms. */
export const turnMs = 10

/** A report or page ends with the part that reaches one of these. */
export const batchBytes = 256 * kib
export const batchPartsMax = 8192
/** The further reports of one worker, and the pages for one reader, that are in flight on a far link. */
export const pipelinedBatchesMax = 16
/** None of them is added while so many bytes wait in the stream, since other calls wait behind them. */
export const pipelineQueueBytesMax = 3 * batchBytes
/** The readers of one stream whose positions a keeper remembers. */
export const pageChainsMax = 256
/** A handler waits while so many bytes or parts are neither stored nor pipelined. */
export const unsentBytesMax = mib
export const unsentPartsMax = 2 * batchPartsMax
/** Parts in one call of a program at the door. */
export const yieldedPartsMax = 2 ** 21
/** Results that share a signature. */
export const signedResultsMax = 64
/** The attempts that a job remembers as authors of its parts. */
export const marksMax = 64

/** Affinity keys are spread over this many lanes, each of which belongs to one worker. */
export const lanesCount = 256
/** Retries wait in this lane, so that a worker can pass over them. */
export const retryLane = lanesCount + 1
/** Jobs with a journal wait in lanes that are higher by this, where earlier versions do not look. */
export const journalLane = retryLane + 1
/** The next jobs of each lane with keys that a keeper has in memory. */
export const cachedTurnsMax = 16
/** The queues with unfinished jobs at one keeper, and the workers that one peer has there. */
export const queuesMax = 1000
export const workersPerPeerMax = 256
export const listedDefault = 100
export const listedMax = 1000
/** How long a job waits for a worker whose connection has ended, and after a keeper's start, in ms. */
export const lossGraceMs = second
export const startGraceMs = 5 * second
/** Bytes up to which peers may fill a keeper that has its jobs in memory. */
export const lentMemoryBytesMax = 256 * mib
/** Delayed and expired jobs that are handled in one turn. */
export const sweptMax = 1000

/** Bytes of the largest frame of a stream. */
export const frameBytesMax = 16 * mib
/** A stream gets no further jobs and pages while so many bytes wait for its peer. */
export const rpcBytesMax = 8 * mib
/** Calls of one stream that are in flight. */
export const rpcCallsMax = 200_000
/** A peer that has not read its answers after so many further calls loses its stream. */
export const unreadAnswersMax = 100_000
/** A stream without calls ends after this time, in ms. */
export const rpcIdleMs = 10 * second
/** Trusted peers that a worker or keeper calls by itself. */
export const calledPeersMax = 64

assert(
  valueBytesMax + checkpointBytesMax + partBytesMax + 2 * batchBytes < frameBytesMax,
  'a frame holds a last report, with its result, a checkpoint and parts',
)
assert(
  entryBytesMax + checkpointBytesMax + partBytesMax + 3 * batchBytes < frameBytesMax,
  'a frame holds a report with entries, which has no result',
)
assert(stepBytesMax <= valueBytesMax, 'an entry holds a step')
assert(9 * concurrencyMax < unreadAnswersMax, 'a worker has one call under way for each attempt')
assert(signedResultsMax <= 255 && lanesCount <= 256, 'each fits in a byte')
/** An input up to this size is sent to a dashboard that has not asked for all of it. */
export const briefInputBytesMax = 8 * kib
