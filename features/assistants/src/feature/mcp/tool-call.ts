import type { Clock } from '@myelin/base'
import type { Assistant } from '../../assistant.ts'

/** What a tool needs beside its arguments. */
export interface ToolCall {
  readonly assistant: Assistant
  readonly clock: Clock
  readonly nowMs: number
  /** Aborts when the client cancels the call, which it may do while the answer is on its way. */
  readonly signal: AbortSignal
  /** The same for a call that is repeated because its answer was lost. */
  readonly callId: string | undefined
  /** The trace of the call, if the client sends one. */
  readonly trace: string | undefined
  /** Tells the client that a long call is still at work, so that it waits on. */
  readonly progress: ((message: string) => void) | undefined
  /** Letters of which the model has all parts with this answer. */
  handOver(ids: readonly string[]): void
}
