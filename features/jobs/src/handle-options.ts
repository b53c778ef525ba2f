// The options of the calls of a job's handle.

import { is, type OptionRules } from '@myelin/base/options'
import { stepName, text, type WaitOptions, waitRules } from './options.ts'

export interface EventOptions {
  readonly after?: string | undefined
  /** Ends the loop with its reason. The job goes on. */
  readonly signal?: AbortSignal | undefined
}

export interface PartOptions {
  readonly signal?: AbortSignal | undefined
  /** Gets the number of parts that still count. Without it, the loop throws `JOB_REWOUND`. */
  readonly onRewind?: ((index: number) => void) | undefined
}

export interface HistoryOptions extends WaitOptions {
  /** Also reads the results of steps and children. */
  readonly withResults?: boolean | undefined
}

export const cursorPattern = /^(\d{1,15})\.(\d{1,15})$/
const { signal } = waitRules
export const eventRules: OptionRules<EventOptions> = {
  signal,
  after: text('the cursor of an event of this job', cursorPattern),
}
export const partRules: OptionRules<PartOptions> = {
  signal,
  onRewind: is.callback,
}
export interface AnswerOptions extends WaitOptions {
  /** The person who answers, for the history. It is the word of this agent, and gives no right. */
  readonly by?: string | undefined
}

export const answerRules: OptionRules<AnswerOptions> = { ...waitRules, by: stepName }

export const historyRules: OptionRules<HistoryOptions> = { ...waitRules, withResults: is.flag }
export const digestRule = text(
  'the digest of a wait, which has 32 hexadecimal digits',
  /^[0-9a-f]{32}$/,
)
