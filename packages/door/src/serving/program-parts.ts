// What the parts of a program's connection need of each other.

import type { Drain } from '@myelin/mail/reading'
import type { FrameParts } from '../protocol/door-frame.ts'
import type { NarrowedAgent } from './narrowed-agent.ts'
import type { Questions } from './questions.ts'

/** Something that the program has opened or the agent has opened to it, under a number. */
export interface Entry {
  /** More credit, in bytes. */
  grant?(bytes: number): void
  /** Bytes of a stream. */
  data?(payload: Buffer): void
  /** The end of the program's direction of a stream. */
  end?(): void
  /** An event of a stream. */
  state?(state: string, code: number): void
  /** Settles when the peer has taken what the program has written to a stream, or has not. */
  delivered?(isBestEffort?: boolean): Promise<'moving' | undefined>
  /** The program gives up its request, or wants no further mail. */
  cancel?(): void
  /** The program has lost rights. Throws `NODE_DOOR_FORBIDDEN` if this has to end. */
  review(): void
  /** The program wants no more of it, or has gone. The peer of a stream learns `code`. */
  close(code?: number): void
}

export interface ProgramParts {
  readonly agent: NarrowedAgent
  readonly questions: Questions
  /** That of the agent. */
  readonly drain: Drain | undefined
  /** Whether the program has asked for the extension `exact`. */
  isExact: boolean
  /** Aborts when the program has gone. */
  readonly signal: AbortSignal
  /** Writes a frame and returns its length. */
  write(parts: FrameParts): number
  /** The same, at the end of the turn. */
  gather(parts: FrameParts): number
  /** Adds an entry. Throws `NODE_DOOR` if the number is taken. */
  open(id: number, entry: Entry): void
  find(id: number): Entry | undefined
  /** Forgets an entry. Nothing is called. */
  forget(id: number): void
  /** Ends an entry from this side, and tells the program, with the reason if it failed. */
  finish(id: number, error?: unknown): void
}
