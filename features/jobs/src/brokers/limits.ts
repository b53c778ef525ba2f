// The limits of queues in brokers.

import { assert, kib } from '@myelin/base'
import { valueBytesMax } from '../limits.ts'

/** How often an agent looks whether it has something to ask the broker, in ms. */
export const tickMs = 250
/** How often an agent asks whether its neighbours are connected while jobs run, in ms. */
export const probeMs = 1000
/** How often an agent reads what a notification should have told it, in ms. */
export const pollMs = 10_000
/** For so long after a worker has come or gone, others may not know it, and its picked jobs are hidden, in ms. */
export const settleMs = 1250
/** How long a worker may be without a connection before its jobs go to others, in ms. */
export const absenceMs = 500
/** The workers that one agent looks after, besides those that are lost. */
export const neighboursCount = 2
/** A worker tells the broker at least this often that it lives, in ms. */
export const beatMsMax = 5000
/** How long a job that a worker has picked is hidden from the others before it has begun, in ms. */
export const pickMs = 1000
export const pickedMax = 128
/** Retries that a worker passes over in search of one that it may take. */
export const declinedMax = 8
/** Due jobs that are handled at once. */
export const dueMax = 256
/** How long a job is left alone whose record cannot be opened, in ms. */
export const damagedMs = 30_000
/** A waiting reader looks at its job after this time, in case that news was lost, in ms. */
export const rereadMs = 10_000
/** The same for a job that was just submitted, while no news has shown that its subscription works, in ms. */
export const echoMs = 20
/** How long the subscription to a job outlasts its last reader, in ms. */
export const lingerMs = 1000
/** How long a replaced leader of NATS may answer from its old copy, in ms. */
export const staleMs = 10_000
/** How long the clock of the broker is not read again, and how long reading it may take, in ms. */
export const clockMs = 60_000
export const clockDoubtMs = 250
/** How long opening and closing wait for the broker, and after what silence it counts as away, in ms. */
export const courtesyMs = 1000
export const silenceMs = 3000
/** The clients tell whether a value moves, and not how fast. It counts as this many bytes per ms. */
export const nominalBytesPerMs = 8
/** For so long after a value was seen moving, a closing worker waits for more, in ms. */
export const transferPauseMs = 15_000
/** How long health and errors tell that the broker has lost its data, in ms. */
export const lossMs = 86_400_000
/** How often an agent compares its certificate and lists with the broker's, apart from notifications, in ms. */
export const credentialsMs = 60_000
/** How long the first admission waits for a revocation list from the authority, in ms. */
export const authorityMs = 2000
/** How long a worker leaves out a refused submitter before it looks whether that still has jobs, in ms. */
export const excludedMs = 120_000
/** How long a broker keeps a revocation list, in ms. */
export const documentKeptMs = 7 * 86_400_000
/** How long it keeps a certificate after its end, for what its holder has signed, in ms. Issuers last as long. */
export const certificateKeptMs = 5 * 365 * 86_400_000
/** The agents in the list of one submitter, and the lists that a worker remembers (peer-lists.ts). */
export const listedPeersMax = 1000
export const peerListsMax = 256
/** A value up to this size is kept in the record of its job. */
export const inlineBytesMax = kib
/** The same for the data of an entry in a journal, and the entries that leave the record together. */
export const inlineEntryBytesMax = 256
export const journalPageLength = 16
/** Pages of a journal that are fetched at once, and children that are started or cancelled at once. */
export const journalPagesMax = 8
export const followedChildrenMax = 32
/** After this time, other agents do what the end of a parent or a child has left to do, in ms. */
export const followUpMs = 2000
/** The jobs with one ordering key that have not ended, beyond which `submit` refuses more. */
export const orderedJobsMax = 1000
/** Stored batches of parts that are fetched for one page. */
export const pageBatchesMax = 64

/** A chunk has half of the max_payload of NATS, which answers in base 64, within these bounds. */
export const chunkBytesMin = 4 * kib
export const chunkBytesMax = 256 * kib
export const chunksMax = 4096
/** How long a record may follow its ticket in NATS, in ms. The ticket waits twice as long. */
export const ticketMs = 60_000
/** How long NATS keeps a consumer that nobody uses, in ms. */
export const consumerMs = 60_000
/** Jobs without a key have a consumer for each priority up to this size, and for any other such a backlog. */
export const consumerPriorityMax = 10
export const consumerBacklogMin = 32
/** Ended jobs that share a ticket. */
export const expiriesMax = 16
/** Tickets of one subject that an agent holds without a consumer. */
export const scannedMax = 10_000
/** Records that are read at once to list and count the jobs in NATS. */
export const censusBatch = 1000
/** With more jobs than this in NATS, monitors see only the waiting and running ones. */
export const monitoredJobsMax = 100_000

assert(chunkBytesMin * chunksMax > valueBytesMax + kib, 'the chunks hold a sealed value')
assert(pickMs < settleMs, 'the jobs that a lost worker has picked are back by the second poll')

/** The jobs whose keys and labels an agent remembers outside of a search. */
export const cachedNamesMax = 10_000
/** The records that a search reads at once. */
export const searchedBatch = 100
/** A search expects a job to be stored within this time of its submit, in ms. */
export const lateSubmitMs = 30_000
/** After this time a search reads all jobs again, and so forgets those that are gone, in ms. */
export const searchIndexMs = 3_600_000
