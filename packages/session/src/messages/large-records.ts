// Larger records for the later parts of large messages (spec/session-protocol.md, "Large
// records"). A receiver invites them with a note that earlier releases ignore, because the number of
// the suite has no bit left for another extension.

import { encodeFrame, requestNotes } from '@myelin/wire'
import type { Connection } from '../connection.ts'
import { largeRecordBytesMax } from '../limits.ts'
import type { SuiteName } from '../negotiation.ts'
import { carriesTraces } from './trace-notes.ts'

/** The value of the note. As a trace note, it has a position that does not exist. */
export const largeRecordsNote: number = 0xff00_0000

export interface Arrival {
  readonly messageBytes: number
  readonly suite: SuiteName
  /** A message id that the peer has not seen. */
  readonly unusedId: number
}

/** Call it for a message that has arrived in parts. Returns the invitation if it is due. */
export function inviteLargeRecords(
  connection: Connection,
  { messageBytes, suite, unusedId }: Arrival,
): Uint8Array | undefined {
  if (messageBytes < largeRecordBytesMax || connection.readsLargeRecords) return undefined
  if (!mayHaveLargeRecords(connection, suite)) return undefined
  connection.readLargeRecords()
  return encodeFrame.requestNote(requestNotes.credit, unusedId, largeRecordsNote)
}

/** Takes the peer's invitation. */
export function acceptLargeRecords(connection: Connection, suite: SuiteName): void {
  connection.writesLargeRecords = mayHaveLargeRecords(connection, suite)
}

/**
 * The memory for them must not hold plaintext, and a program's own cipher may not expect them. On an
 * anonymous path, they would reveal something about the release.
 */
function mayHaveLargeRecords({ stream }: Connection, suite: SuiteName): boolean {
  return suite !== 'none' && suite !== 'own' && carriesTraces(stream)
}
