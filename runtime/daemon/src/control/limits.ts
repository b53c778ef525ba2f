// Limits of the methods for commands.

import { kib } from '@myelin/base'

/** Bytes of a join token as text. The package identity accepts no more either. */
export const controlTokenBytesMax = 8 * kib

/** How long a caller has to read its last answer when the daemon ends, in ms. */
export const controlLingerMs = 500

/** Longest validity of a join token that an operator creates: 30 days in ms. */
export const invitationLifetimeMsMax = 30 * 24 * 3_600_000

/** How long the sender of a message waits for a handler that has received it, in ms. */
export const handlerPatienceMs = 1000
