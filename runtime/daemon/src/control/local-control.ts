// The methods of an agent in this process, for a command that has opened the home itself.

import { NodeError } from '@myelin/feature'
import { begin, refuseFlow } from '@myelin/feature/calls'
import type { Control } from './control-client.ts'
import type { ControlParts } from './control-parts.ts'
import { callControlMethod } from './method-table.ts'

const neverAborted = new AbortController().signal

/** Disposing does not affect the agent. */
export function localControl(parts: ControlParts): Control {
  const stop = new AbortController()
  const connection = stop.signal
  const run: Control['call'] = (method, params, { signal = neverAborted } = {}) =>
    callControlMethod(method, params, { ...parts, signal, connection })
  return {
    isOpen: true,
    call: async (method, ...rest) => refuseFlow(method, await run(method, ...rest)),
    follow: (method, params, { signal: given = connection } = {}) =>
      begin(AbortSignal.any([given, connection]), (signal) =>
        run(method, params, { signal }),
      ) as never,
    [Symbol.asyncDispose]: async () => stop.abort(hungUp()),
  }
}

export function hungUp(): NodeError {
  return new NodeError('NODE_CONTROL', 'the caller closed the connection', { kind: 'recoverable' })
}
