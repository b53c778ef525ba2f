// A process that `Child` has started ends with its parent, also one that was killed, and so frees its home.

import { CliError } from '@myelin/command'

const lookMs = 1_000

/** Returns a signal that is also aborted when the parent is gone. */
export function orParentGone(signal: AbortSignal): AbortSignal {
  const gone = new AbortController()
  const end = (): void => gone.abort(parentGone())
  if (process.send !== undefined && !process.connected) end()
  process.once('disconnect', end)
  process.channel?.unref()
  return AbortSignal.any([signal, gone.signal])
}

/**
 * The same for a parent in another language, which holds the standard input open. Its forks hold that open too, so a
 * change of the parent counts as well.
 */
export function orProgramGone(signal: AbortSignal): Disposable & { readonly signal: AbortSignal } {
  const gone = new AbortController()
  const end = (): void => gone.abort(parentGone())
  const parent = process.ppid
  // biome-ignore lint/style/noRestrictedGlobals: a command runs on the clock of the system.
  const look = setInterval(() => process.ppid !== parent && end(), lookMs)
  process.stdin.once('end', end)
  return {
    signal: AbortSignal.any([signal, gone.signal]),
    [Symbol.dispose]: () => {
      clearInterval(look)
      process.stdin.destroy()
    },
  }
}

function parentGone(): CliError {
  return new CliError('CLI_INPUT', 'the process that started this one has ended')
}
