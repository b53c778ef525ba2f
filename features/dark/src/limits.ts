// The bounds of dark domains.

import { assert } from '@myelin/base'
import { cellBytes, onionHopsMax } from '@myelin/onion'

/** A blinded key is valid for one day, counted from 1970. */
export const periodMs = 86_400_000
/** Around the change of the day, both keys are valid for so long, because clocks differ. */
export const periodOverlapMs = 3_600_000
/** A descriptor is renewed before it expires. */
export const descriptorLifetimeMs = 10_800_000
/** A descriptor of a domain with hundreds of callers that have keys of their own. */
export const descriptorBytesMax = 16_384
/** Descriptors that one agent keeps for others: 32 MB at most. */
export const descriptorsMax = 2048
/** Agents through which a domain can be called. */
export const introductionPointsMax = 8
/** Callers that have keys of their own. */
export const darkCallersMax = 200
/** Domains and callers that meet at one agent, or wait for each other there. */
export const meetingsMax = 1024
/** How long a caller waits at the agent where it wants to meet the domain. */
export const meetingMs = 30_000
/** Callers with one level of work that an agent announces to a domain: at first, and then in a second. */
export const introductionRate = { burst: 64, perSecond: 16 } as const
/** The most work that a domain can ask of its callers: half a minute of one core. */
export const workBitsMax = 24
/** The levels of work, in bits. The second takes a caller some milliseconds, and each further one four times as long. */
export const workLevels: readonly number[] = [0, 12, 14, 16, 18, 20, 22, workBitsMax]
/** An announcement is refused if it is older, or from the future. */
export const introductionAgeMsMax = 300_000
/** Announcements that a domain remembers, to recognise them: more than can arrive in their time. */
export const introductionsSeenMax = 65_536

assert(
  cellBytes - (onionHopsMax + 1) * 17 > 1300,
  'an announcement must fit in the innermost cell, whatever the length of the route',
)
