// The journal of a job, as backends store it and workers and handles read it.

export interface Expected {
  /** The types of the messages that wake the job. */
  readonly messages: readonly string[]
  /** The number of children for which it waits. */
  readonly children: number
}

/** How a run ends that has nothing left to do but wait. */
export interface Sleep extends Expected {
  /** Undefined for a sleep without a deadline. */
  readonly delayMs: number | undefined
  /** Whether the handler has called `retryAfter`. */
  readonly isRetry: boolean
}

/** The backend adds `child-end` and `message`, and workers write the others. The order is that of the wire. */
export const entryKinds = ['outcome', 'timer', 'child', 'child-end', 'message', 'failure'] as const

/** What is appended to the journal of a job. steps/entries.ts has the forms of `data`. */
export interface NewEntry {
  readonly kind: (typeof entryKinds)[number]
  /** That of the step or wait, or the type of the message. */
  readonly name: string
  readonly data: Uint8Array
}

export interface JournalEntry extends NewEntry {
  /** When it was stored, by the clock of the backend. */
  readonly atMs: number
}

/** What the journal keeps about the sender of a message. None of it is signed with the message. */
export interface SenderFacts {
  /** Its mesh pass and its certificate, by which a worker that has never met it checks its right. */
  readonly pass?: Uint8Array | undefined
  readonly certificate?: Uint8Array | undefined
  /** The person whom it names. */
  readonly by?: string | undefined
}

/** A manager may answer the jobs of the queue by the word of the keeper, or in a broker by that of the submitter. */
export const senderStandings = ['unknown', 'manager', 'shut'] as const
export type SenderStanding = (typeof senderStandings)[number]

export type SentMessage = Omit<NewEntry, 'kind'> & { readonly id: string }

/** A message for one wait, whose sender has read the journal up to the length `since`. */
export interface SentAnswer extends SentMessage, Pick<SenderFacts, 'by'> {
  readonly wait: string
  readonly since: number
  /** The deadline of the wait. */
  readonly untilMs: number | undefined
}

/** The order is that of the wire. */
export const journalDetails = ['waits', 'outline', 'results'] as const

export interface JournalQuery {
  readonly id: string
  readonly index: number
  /** An outline has no results (`outlineOf`). For `waits`, large outcomes may lack their faults too. */
  readonly detail: (typeof journalDetails)[number]
}

export interface JournalPage extends JournalView {
  /** A batch from the index of the query on. */
  readonly entries: readonly JournalEntry[]
}

/** What a job gives a step that has no options. */
export interface StepTerms {
  /** Undefined if the failures of all steps count against the `attempts` of the job. */
  readonly attempts: number | undefined
  readonly backoffMs: number
}

/** The journal at one time of its backend. */
export interface JournalView {
  readonly length: number
  /** Its length at the last `retry` of the job. */
  readonly retriedAt: number
  readonly nowMs: number
}

export interface StepServices {
  /** With `after`, it first waits for news from that index on (`isNews`). It may also return without. */
  news(after: number | undefined, signal?: AbortSignal): Promise<JournalView>
  stepTerms(): Promise<StepTerms>
  /** Takes a start of that queue's rate limit and gives 0, or the ms until there is one, or undefined without a limit. */
  takeStart(limit: string): Promise<number | undefined>
}
