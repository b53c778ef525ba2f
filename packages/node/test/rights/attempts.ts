// Helps the tables to try things that may never be answered.

import { setTimeout } from 'node:timers/promises'
import { withDeadline } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { patientMs } from '@myelin/testkit'

/** Messages that are refused make no sound: so long they had to come after those that are heard, in ms. */
export const graceMs = 500
/** Who is refused may wait for an answer that never comes. */
const sayMs = { heard: 10_000, refused: 1_000 }
const enteringMax = 4

/** Resolves when the attempt is over or has had its time, whatever came of it. */
export async function attempt(say: () => Promise<unknown>, isExpected: boolean): Promise<void> {
  const timeoutMs = isExpected ? sayMs.heard : sayMs.refused
  const limit = { clock: systemClock, timeoutMs, what: 'an attempt' }
  await withDeadline(Promise.resolve().then(say), limit).catch(() => {})
}

/** Says again what got lost on a busy machine. If it never arrives, the table shows that. */
export async function insist(
  say: () => Promise<unknown>,
  isThere: () => boolean | Promise<boolean>,
  withinMs = patientMs(30_000),
): Promise<void> {
  const endMs = performance.now() + withinMs
  while (!(await isThere()) && performance.now() < endMs) {
    await setTimeout(graceMs)
    if (!(await isThere())) await attempt(say, true)
  }
}

/** A few at a time: all at once keep each other waiting until their handshakes have taken too long. */
export async function inTurns<Item, Value>(
  items: readonly Item[],
  enter: (item: Item) => Promise<Value>,
): Promise<Value[]> {
  const values: Value[] = []
  const waiting = items.entries()
  const enterWaiting = async () => {
    for (const [index, item] of waiting) values[index] = await enter(item)
  }
  await Promise.all(Array.from({ length: enteringMax }, enterWaiting))
  return values
}
