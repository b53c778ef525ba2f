// Plays a history, and makes one that fails as short as possible.

import { type ScenarioResult, Violation } from '../scenario.ts'

type Play<Step> = (steps: readonly Step[]) => Promise<ScenarioResult>

/** Throws a violation that lists the steps which are needed for it. */
export async function playOrShrink<Step>(
  steps: readonly Step[],
  play: Play<Step>,
): Promise<ScenarioResult> {
  try {
    return await play(steps)
  } catch (error) {
    let last = error
    const fails = (some: readonly Step[]) =>
      play(some).then(
        () => false,
        (other) => {
          if (kindOf(other) !== kindOf(error)) return false
          last = other
          return true
        },
      )
    const short = await shorten(steps, fails)
    const lines = short.map((one) => JSON.stringify(one))
    throw new Violation([messageOf(last), ...lines].join('\n'), { cause: last })
  }
}

/** Failures are the same whatever their numbers are, and the details behind a colon. */
function kindOf(error: unknown): string {
  return messageOf(error).replaceAll(/[\d"]+|\b[abc] |: .*/g, '')
}

/** Leaves out steps as long as it still fails. */
async function shorten<Step>(
  steps: readonly Step[],
  isFailing: (steps: readonly Step[]) => Promise<boolean>,
): Promise<readonly Step[]> {
  let left = steps
  for (let size = steps.length; size >= 1; size = Math.floor(size / 2))
    for (let from = 0; from < left.length; ) {
      const fewer = left.toSpliced(from, size)
      if (await isFailing(fewer)) left = fewer
      else from += size
    }
  return left
}

function messageOf(error: unknown): string {
  const [line = ''] = (error instanceof Error ? error.message : String(error)).split(' (seed')
  return line
}
