// What the person who owns a machine sees and does. The dashboard and the command offer this.

import type { AgentId } from '@myelin/identity'
import type { Colleague, LetterText, SentLetter } from './assistant.ts'
import type { Lease } from './leases.ts'

/** Something that waits for the person. */
export interface Need {
  /**
   * A `question` waits for an answer. A `stranger` has written or was written to, and these
   * letters wait until the person accepts or refuses its owner. A `pause` is a letter that would continue a circle, and
   * an `approval` one that would leave the machine.
   */
  readonly kind: 'question' | 'stranger' | 'pause' | 'approval'
  /** Names it in `answer` and `decide`. */
  readonly id: string
  readonly from: string
  /** Plain text, without anything that a page or terminal could take for a command. */
  readonly text: string
  readonly choices: readonly string[]
  /** Says how the text differs from what was written, if it does. */
  readonly changes?: string
  /** Set for a `question` that was sent as a plain letter, so its author may expect no answer. */
  readonly isNote?: true
  /** Why it waits. */
  readonly reason: string
  readonly sinceMs: number
  /** Of the owner of a `stranger`. Compare it with what that person sees before you accept. */
  readonly fingerprint?: string
}

export interface ThreadLine {
  readonly id: string
  readonly subject: string
  readonly between: readonly string[]
  readonly letters: number
  readonly lastMs: number
  /** How many letters that were written on this machine have been refused. */
  readonly refused?: number
}

export interface Overview {
  readonly nowMs: number
  readonly owner: string
  /** Of the owner's key. */
  readonly fingerprint?: string
  readonly machine: string
  readonly needs: readonly Need[]
  readonly assistants: readonly Colleague[]
  readonly threads: readonly ThreadLine[]
  readonly leases: readonly Lease[]
  readonly machines: readonly {
    readonly agent: AgentId
    readonly name: string
    readonly owner: string
    /** Names the owner in `decide`. */
    readonly ownerId: AgentId
    readonly isPresent: boolean
    readonly isOwn: boolean
    readonly isAccepted: boolean
  }[]
  /** Owners whom the person has refused, the latest first. */
  readonly refused?: readonly {
    readonly owner: string
    /** Names the owner in `decide`, which accepts it again. */
    readonly ownerId: AgentId
    readonly sinceMs: number
    /** Set for a colleague who was not refused, but has not been accepted again since a restore. */
    readonly isDoubted?: true
  }[]
  /** True if letters to other machines wait for the approval of the person. */
  readonly isApproving: boolean
}

export interface MachineOwner {
  overview(): Promise<Overview>
  /** The letters of a conversation, oldest first. */
  thread(id: string): Promise<readonly LetterText[]>
  /**
   * Answers a letter. The answer is signed with the key of the owner. A letter takes one answer:
   * this throws `ASSISTANT_STATE` if it has been answered or dismissed.
   */
  answer(id: string, text: string): Promise<SentLetter>
  write(draft: { readonly to: string; readonly text: string }): Promise<SentLetter>
  /**
   * Decides about another owner, a pause or an approval. A question is dismissed, and its author gets a letter that says so.
   * A decision about a colleague who came by invitation holds on all your machines.
   */
  decide(id: string, isAllowed: boolean): Promise<void>
  setApproving(isApproving: boolean): Promise<void>
  /**
   * Ends the lease of an assistant, and tells it by a letter if it can be written to. Throws `ASSISTANT_LEASE`
   * if there is no such lease, or if the machine that keeps it does not end it.
   */
  endLease(
    lease: Pick<Lease, 'project' | 'pattern' | 'holder'>,
  ): Promise<{ readonly isTold: boolean }>
  /** Calls back when the overview has changed, at most a few times a second. */
  watch(changed: () => void): Disposable
}
