// Warns about a handler for a type that is not registered, because its messages cannot be read and
// never arrive. The program may still register the type in the same turn of the event loop, so the
// check runs after it.

import type { Clock } from '@myelin/base'
import type { MessageTypes } from '@myelin/wire'

export function warnOfUnknownType(type: string, types: MessageTypes, clock: Clock): void {
  if (type === '*' || types.get(type) !== undefined) return
  clock.setTimer(0, () => {
    if (types.get(type) !== undefined) return
    const hint = `register it: agent.types.register(jsonType({ name: '${type}' }))`
    process.emitWarning(`no message of type "${type}" can arrive; ${hint}`, {
      type: 'MyelinWarning',
      code: 'TYPE_UNKNOWN',
    })
  })
}
