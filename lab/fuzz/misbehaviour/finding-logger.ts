// Reads the log of an agent for signs that a lie has done harm.

import type { Logger } from '@myelin/base'
import { containedFaultKind } from '@myelin/guard'

/** The agent has stored something that it cannot open, read or tell. */
const troubles = /-unavailable$|-set-aside$|^roster-lost$/

/** Code that fails with one of these has used a value that nothing had checked. */
export const bugs: RegExp =
  /Cannot (?:read|destructure|convert)|is not (?:a function|iterable)|out of range|Invalid \w+ (?:length|value)|Maximum call stack|SQLite/i

export function findingLogger(name: string, find: (finding: string) => void): Logger {
  const log: Logger['log'] = (_level, event, fields = {}) => {
    const { kind, detail, error, reason = error, stack } = fields
    if (kind === containedFaultKind) find(`${name} threw in a ${reason}: ${detail}`)
    else if (bugs.test(String(reason)) || (name === 'agent' && troubles.test(event)))
      find(`${event} at ${name}: ${reason}${stack === undefined ? '' : `\n${stack}`}`)
  }
  return { log, child: () => findingLogger(name, find) }
}
