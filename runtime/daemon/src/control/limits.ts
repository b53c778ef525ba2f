// Limits of the control endpoint.

import { assertLimits, kib, packetPayloadBytesMax } from '@myelin/base'
import { controlTextBytesMax } from '@myelin/feature/methods'

/** Longest line of the control protocol: the largest payload in base64, and room for the other members. */
export const controlLineBytesMax = Math.ceil(packetPayloadBytesMax / 3) * 4 + 64 * kib

/** Open connections to one control socket. A program may keep one for as long as it runs. */
export const controlConnectionsMax = 1024

/** Calls in progress on one connection. */
export const controlRequestsMax = 32

/** Bytes of a join token as text. The package identity accepts no more either. */
export const controlTokenBytesMax = 8 * kib

/** How long a caller has to read its last answer when the daemon ends, in ms. */
export const controlLingerMs = 500

/** Longest validity of a join token that an operator creates: 30 days in ms. */
export const invitationLifetimeMsMax = 30 * 24 * 3_600_000

assertLimits(controlTextBytesMax < controlLineBytesMax, 'a parameter must fit its line')

/** How long the sender of a message waits for a handler that has received it, in ms. */
export const handlerPatienceMs = 1000
