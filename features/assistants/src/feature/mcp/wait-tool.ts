// The tool `wait`. Only the letters that its answer brings to the model count as announced.

import type { Timer } from '@myelin/base'
import type { LetterLine } from '../../assistant.ts'
import type { ToolCall } from './tool-call.ts'
import { fittingLetters, letterLines, unreadHint } from './tool-text.ts'

export const waitSMax = 1800
/** Clients that show no progress end a call after a minute at the earliest. */
const quietWaitS = 50
const progressEveryMs = 20_000

/** A client that shows progress waits as long as it is told; any other gets an answer in time. */
export async function waitForLetters(seconds: number | undefined, call: ToolCall): Promise<string> {
  const { clock, assistant, signal, progress } = call
  const wantedS = seconds ?? (progress === undefined ? quietWaitS : waitSMax)
  const waitS = progress === undefined ? Math.min(wantedS, quietWaitS) : wantedS
  const startMs = clock.monotonicMs()
  let timer: Timer | undefined
  const show = () => {
    progress?.('waiting for letters')
    timer = clock.setTimer(progressEveryMs, show)
  }
  if (progress !== undefined) timer = clock.setTimer(progressEveryMs, show)
  const { letters, unread } = await assistant
    .wait({ waitMs: waitS * 1000, signal })
    .finally(() => timer?.cancel())
  if (letters.length === 0) {
    const waitedS = Math.min(waitS, Math.round((clock.monotonicMs() - startMs) / 1000))
    const asked = waitedS < wantedS ? ` of the ${wantedS} s that you asked for` : ''
    return `No new letters in ${waitedS} s${asked}. Call again to go on waiting.${unreadHint(unread)}`
  }
  const takeBack = (some: readonly LetterLine[]) =>
    assistant.announceAgain(some.map(({ cursor }) => cursor)).catch(() => {})
  const nowMs = clock.wallMs()
  const listed = signal.aborted ? [] : fittingLetters(letters, nowMs)
  if (listed.length < letters.length) await takeBack(letters.slice(listed.length))
  signal.throwIfAborted()
  signal.addEventListener('abort', () => void takeBack(listed), { once: true })
  const more = unread > listed.length ? `${unread} unread in all; see inbox.` : undefined
  return letterLines(listed, nowMs, more)
}
