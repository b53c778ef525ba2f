// The limits of the A2A gateway.

import { assert, kib, mib } from '@myelin/base'

/** The body of one request. */
export const requestBytesMax = 4 * mib
/** How long a client may take to send a request, in ms. */
export const requestMs = 30_000
/** Connections of all clients together. */
export const connectionsMax = 512
/** Tasks of one caller that have not ended. Further messages are refused. */
export const openTasksMax = 1000
/** Events of one task. A task that has more fails. */
export const taskEventsMax = 10_000
/** A task whose JSON is longer takes no further messages, because each one stores all of it again. */
export const taskBytesMax = 16 * mib
/** Data of a part that is longer becomes text without indentation, which can multiply its length. */
export const indentedCharactersMax = 16 * kib
/** How long a server waits for the lock of its tasks, which the health report takes for a moment. */
export const lockWaitMs = 250
/** How long an ended task can be read, in ms. */
export const endedTaskMs = 30 * 86_400_000
/** How often tasks that are too old are deleted, in ms. */
export const forgetMs = 86_400_000
/** Events that a subscriber reads from the database at once. */
export const eventsAtOnce = 64
/** Tasks on one page of a list. */
export const pageTasksMax = 100
export const pageTasksByDefault = 50
/** A page of a list ends early when its tasks have this much JSON. */
export const pageBytesMax = 16 * mib
/** How often a stream without events gets a comment, so that proxies keep it open, in ms. */
export const streamBeatMs = 15_000
/** Identifiers that clients choose. */
export const idCharactersMax = 256
/** The parts of one message or artifact. */
export const partsMax = 256
/** Webhooks of one task. */
export const hooksMax = 16
/** How long a webhook may take to answer, in ms. */
export const hookMs = 10_000
/** How often an event is offered to a webhook that does not take it. */
export const hookAttemptsMax = 4
/** The wait before the second attempt, in ms. It doubles each time. */
export const hookRetryMs = 500
/** An answer of an agent elsewhere. */
export const answerBytesMax = 16 * mib
/** The pauses between the polls of an unfinished task of an agent elsewhere, in ms. They grow. */
export const remoteLookMs: { readonly first: number; readonly max: number } = {
  first: 20,
  max: 1000,
}
/** How long a cancellation waits for the id of such a task, and then for its answer, in ms. */
export const remoteCancelMs = 30_000
/** How long an agent elsewhere may work on one message, in ms. */
export const remoteTaskMs = 3_600_000
/** The pause between two looks at the card of an agent elsewhere, and how long one may take, in ms. */
export const remoteWatchMs = 30_000
/** Conversations with an agent elsewhere that are remembered. */
export const conversationsMax = 1000
/** How often the agent is asked what became of unread letters, in ms, and about how many at once. */
export const letterLookMs = 1000
export const lettersAskedMax = 250
/** How long a letter without `reply_to` may still be meant for a task that was cancelled, in ms. */
export const lateAnswerMs = 86_400_000
/** How long the parts of a job are gathered for one update, in ms, and how that grows with their size. */
export const gatherMsMin = 20
export const gatherBytesPerMs = 4 * kib
/** How often a queue that cannot be reached is tried, in ms. */
export const jobRetryMs = 1000
/** The earlier turns that a handler gets with a message. Older ones are left out. */
export const historyTurnsMax = 200
/** The JSON of those turns. */
export const historyBytesMax = mib
/** A longer client name or context id becomes its digest, so that both fit one label of a job. */
export const plainNameBytesMax = 127

assert(taskBytesMax > requestBytesMax, 'a task that began with the longest message can go on')
