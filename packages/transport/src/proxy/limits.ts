// The limits for HTTP proxies. They are apart from the others, because only agents with a proxy load them.

import { assertLimits, kib } from '@myelin/base'

/** The answer to CONNECT with all interim answers before it, in bytes, and the number of those. */
export const connectAnswerBytesMax = 32 * kib
export const connectInterimsMax = 8

/**
 * The pause after a refused login, in ms, which doubles with each further refusal. Directories usually
 * lock an account after three to ten wrong logins within half an hour.
 */
export const loginPauseMsMin = 15 * 60_000
export const loginPauseMsMax = 60 * 60_000

/** How long other attempts wait for the answer to a login that is not known to be right, in ms. */
export const loginTrialMs = 5_000

/** How long a login counts as right after a proxy has accepted it, in ms. */
export const loginAcceptedMs = 5 * 60_000

/** The pairs of a proxy and a login that are remembered. */
export const loginsMax = 256

/** The destinations of one login that are remembered as reached, and as refused. */
export const destinationsMax = 256

assertLimits(
  loginAcceptedMs < loginPauseMsMin,
  'after a pause, a login must be tried by one attempt',
)
