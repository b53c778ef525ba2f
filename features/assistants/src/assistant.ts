// What an assistant can do. The running agent implements this; the servers for other protocols, such
// as MCP, offer it to models.

import type { TraceSpan } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Lease } from './leases.ts'

/** How far a letter has come. `acted` means that its recipient has answered it or said so. */
export type LetterState = 'held' | 'sent' | 'stored' | 'shown' | 'acted' | 'refused'

/** Whether an assistant works at the moment. An `away` one gets its letters when it starts again. */
export type Presence = 'working' | 'idle' | 'away'

export interface Colleague {
  readonly id: AgentId
  /** `reviewer@laptop`, which is what letters are addressed to. */
  readonly address: string
  readonly client: string
  /** The name of its project. */
  readonly project: string
  /** Tells its project from others of that name. Compare keys with `isSameProject`. */
  readonly projectKey?: string
  readonly owner: string
  /** The key of its owner, if that is not the owner of this machine. */
  readonly otherOwner?: AgentId
  readonly isHuman: boolean
  readonly presence: Presence
  readonly task: string
  /** When it last made a call, as Unix time in ms. Another machine reports it when its presence changes. */
  readonly seenMs: number
  readonly unread: number
}

/** A letter in a list. Its text is read apart. */
export interface LetterLine {
  readonly id: string
  readonly cursor: number
  readonly from: string
  /** The key of the author's owner, if that is not the owner of this machine. */
  readonly otherOwner?: AgentId
  readonly isHuman: boolean
  readonly subject: string
  readonly sentMs: number
  readonly thread: string
  /** The id of the letter that this one answers. */
  readonly replyTo?: string
  readonly isQuestion: boolean
}

export interface LetterText extends LetterLine {
  /** The letter in its frame, for a model. */
  readonly framed: string
  /** The text exactly as it was written, for a program. Do not pass it to a model or a terminal. */
  readonly text: string
  /** Says how `framed` differs from what was written, if it does. */
  readonly changes?: string
  readonly trace?: string
  /** In a thread that the owner reads: why this letter has not reached its recipient. */
  readonly refusal?: string
}

export interface LetterDraft {
  /**
   * 32 hexadecimal digits, random ones by default. If you repeat a call because you do not know
   * whether it succeeded, use the same id, and there is one letter.
   */
  readonly id?: string | undefined
  readonly to: string
  readonly text: string
  readonly subject?: string | undefined
  readonly replyTo?: string | undefined
  readonly trace?: string | undefined
}

export interface SentLetter {
  readonly id: string
  readonly to: string
  readonly state: LetterState
  /** Why it waits or was refused, and what to do. */
  readonly note?: string
  /** Says how models and people are shown something else than was written, if they are. */
  readonly changes?: string
  /** Its recipient is not running, or cannot be reached at the moment. */
  readonly isAway?: true
}

/** What became of a letter to everyone in a project. */
export interface ProjectLetters {
  readonly project: string
  /** One for each recipient. There are none if nobody else works in the project. */
  readonly letters: readonly SentLetter[]
  /** The assistants of the project to which nothing was sent. */
  readonly missed: readonly { readonly to: string; readonly reason: string }[]
}

export interface LeaseOutcome {
  readonly isHeld: boolean
  /** The machine that keeps the leases at the moment. */
  readonly keeper: string
  readonly leases: readonly Lease[]
  /** After `release`: the leases that have ended by it. It is empty if the assistant held none. */
  readonly released?: readonly Lease[]
  /** After `release`: the leases that still cover some of these files. */
  readonly remaining?: readonly Lease[]
  /** Machines whose leases could not be looked at, so that somebody else may hold the same. */
  readonly unseen?: readonly string[]
  /** What limits the lease. */
  readonly note?: string
}

export interface AssistantStatus {
  readonly address: string
  readonly owner: string
  readonly unread: number
  readonly oldestMs: number | undefined
  /** Letters of this assistant that have not been read yet. */
  readonly sent: readonly SentLetter[]
  /** What connects this machine to others. */
  readonly machines: readonly {
    readonly name: string
    readonly isConnected: boolean
    /** The key of its owner, if that is not the owner of this machine. */
    readonly otherOwner?: AgentId
  }[]
  /** Says so if the task was shortened. */
  readonly note?: string
}

/** What an assistant says when it joins. */
export interface Newcomer {
  /**
   * Its name here; by default that of its program and folder or project. If another assistant has
   * it, a number is added.
   */
  readonly name?: string | undefined
  /** The program that it runs in, such as `claude`. */
  readonly client: string
  /** The folder in which it works. Its project is the repository around that folder. */
  readonly folder?: string | undefined
  /**
   * A name for its project instead. It shares leases with every repository of that name. An absolute
   * path counts as `folder`.
   */
  readonly project?: string | undefined
  /** A guest is forgotten when it leaves, and its leases end. */
  readonly isGuest?: boolean | undefined
}

/** The place of one assistant at its agent. */
export interface Assistant extends AsyncDisposable {
  readonly id: AgentId
  readonly address: string
  who(): Promise<readonly Colleague[]>
  /** Resolves when the letter is stored here. It travels on by itself. */
  send(draft: LetterDraft): Promise<SentLetter>
  /** Sends a letter to each other assistant of its project, on own and accepted machines. */
  sendToProject(draft: Omit<LetterDraft, 'to'>): Promise<ProjectLetters>
  /** Lists letters, unread ones by default. Listing does not mark them as read. */
  inbox(options?: {
    readonly after?: number | undefined
    readonly limit?: number | undefined
    readonly isAll?: boolean | undefined
  }): Promise<{ readonly letters: readonly LetterLine[]; readonly unread: number }>
  /** Hands over letters. Call `shown` when the model has them; otherwise they come again. */
  read(
    ids: readonly string[],
    options?: {
      /** Only looks at the letters, which do not count as handed over. */
      readonly isPeek?: boolean | undefined
    },
  ): Promise<readonly LetterText[]>
  shown(ids: readonly string[]): Promise<void>
  /** Resolves when there is an unread letter that this listener does not know yet, or after `waitMs`. */
  wait(options: {
    readonly waitMs: number
    /** Each listener is told about a letter once. The default is the model itself. */
    readonly listener?: string | undefined
    readonly signal?: AbortSignal | undefined
  }): Promise<{ readonly letters: readonly LetterLine[]; readonly unread: number }>
  /** Makes `wait` name the letters with these cursors again, because its answer was lost. */
  announceAgain(cursors: readonly number[], listener?: string): Promise<void>
  /** Asks the person who owns the machine. The answer arrives as a letter. */
  ask(question: {
    readonly id?: string | undefined
    readonly text: string
    readonly choices?: readonly string[] | undefined
    readonly trace?: string | undefined
  }): Promise<SentLetter>
  lease(wish: {
    readonly pattern: string
    readonly forMs: number
    readonly isShared?: boolean | undefined
    /** Gives the lease to another assistant. */
    readonly handTo?: string | undefined
  }): Promise<LeaseOutcome>
  /** Gives back its lease on the pattern, and those inside the folder that it names. */
  release(pattern: string): Promise<LeaseOutcome>
  leases(): Promise<LeaseOutcome>
  /** Also says what the assistant does, and which letters it has dealt with. */
  status(news?: {
    readonly task?: string | undefined
    readonly done?: readonly string[] | undefined
    /** Whole ids of its own letters. The answer lists these instead of the latest unread ones. */
    readonly sent?: readonly string[] | undefined
  }): Promise<AssistantStatus>
  /**
   * Begins a step of a trace, such as the call of a tool. Its parent is the given one, or the letter
   * that the assistant has read last.
   */
  begin(name: string, parent: string | undefined): TraceSpan
  /** Says that a person has given the assistant a new order. What it sends now begins a new chain. */
  prompted(): Promise<void>
}
