// A process that `Child` has started ends with its parent, also one that was killed, and so frees its home.

import { CliError } from '@myelin/command'

/** Returns a signal that is also aborted when the parent is gone. */
export function orParentGone(signal: AbortSignal): AbortSignal {
  const gone = new AbortController()
  const end = (): void =>
    gone.abort(new CliError('CLI_INPUT', 'the process that started this one has ended'))
  if (process.send !== undefined && !process.connected) end()
  process.once('disconnect', end)
  process.channel?.unref()
  return AbortSignal.any([signal, gone.signal])
}
