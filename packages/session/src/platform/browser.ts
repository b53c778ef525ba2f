// What takes the place of node.ts in web pages, whose module has to be small. A WebSocket has no
// lanes, and a page does not learn when its machine changes networks.

import { SessionError } from '../errors.ts'

class Absent {
  constructor() {
    const message = 'a web page has neither lanes nor roaming; use a WebSocket without them'
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
}

export { Absent as beginProof, Absent as Lanes, Absent as Mover, Absent as RoamingStream }

export function noteReceived(_bytes: number): void {}

/** The cipher of a page has memory for ordinary records only, so it takes no invitation and sends none. */
export function acceptLargeRecords(..._given: unknown[]): void {}

export function inviteLargeRecords(..._given: unknown[]): Uint8Array | undefined {
  return undefined
}
