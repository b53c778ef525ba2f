// The bounds of sessions between devices (docs/reference/device-sessions.md).

import { assert } from '@myelin/base'

const hourMs = 3_600_000

/** The devices or beacons that one coordinator or beacon admits. */
export const membersMax = 10_000
/** A member that has been silent at so many calls in a row is still called, but not waited for. */
export const missedCallsMax = 3
/** How often a member gets a call, a task, a notice or the end again because it asks again. */
export const repeatsMax = 4
/** How often a round is tried, unless the caller says otherwise. */
export const defaultAttemptsMax = 3
/** More examples than any participant has, unless the caller says otherwise. */
export const defaultExamplesMax = 2 ** 32
/** The longest round. */
export const roundMsMax = 7 * 24 * hourMs
/** The share of a round's time that is given to reports before it, and to the farewell after the last. */
export const reportShare = 1 / 4
/** The share of its own time that a beacon gives to its phones. The rest is for the way back. */
export const beaconShare = 1 / 2
/** The share of its time that a task keeps however old it seems, since clocks differ. */
export const taskShareMin = 1 / 8
/** A participant gives up after a silence of so many rounds, and at least of `patienceMsMin`. */
export const patienceRounds = 10
export const patienceMsMin = hourMs
/** How long a request may take before the message goes as mail. */
export const requestMs = 30_000
/** How long mail lives that is of use after its round. */
export const lastingMs = 24 * hourMs
/** The messages that are remembered, to recognise one that comes by two ways. */
export const seenMax = 65_536
/** The longest reason for the failure of a session. */
export const failureLengthMax = 1_000

assert(seenMax >= 4 * membersMax, 'the messages of a round must all be remembered')
assert(patienceRounds > 2, 'a participant must outlast a call and a round')
