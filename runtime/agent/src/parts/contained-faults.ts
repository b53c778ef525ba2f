// What an agent does with an exception that has no caller, such as one in a timer: it counts it,
// logs it and goes on. Each is a bug, in Myelin or in a callback of the program, so none stays unseen.

import { channel } from 'node:diagnostics_channel'
import { type Clock, containedClock, type Logger, silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { containedFault, containedFaultKind, SecurityLog } from '@myelin/guard'

const faults = channel('myelin.fault')

/**
 * Makes the security log of an agent, and the clock for all its timers. A program that brings its
 * own clock calls the timers itself, and gets what they throw.
 */
export function containFaults(
  given: Clock,
  logger: Logger,
  isHeard: boolean = logger !== silentLogger,
): { clock: Clock; log: SecurityLog } {
  const log = new SecurityLog(given, logger)
  let isUnheard = !isHeard
  log.follow((event) => {
    if (event.kind !== containedFaultKind) return
    faults.publish(event)
    if (!isUnheard) return
    isUnheard = false
    const message = `the agent goes on after an exception in a ${event.reason}: ${event.detail}; give it a logger to see further ones`
    process.emitWarning(message, { type: 'MyelinWarning', code: 'FAULT_CONTAINED' })
  })
  if (given !== systemClock) return { clock: given, log }
  return {
    clock: containedClock(given, (error) => log.record(containedFault('timer', error))),
    log,
  }
}
