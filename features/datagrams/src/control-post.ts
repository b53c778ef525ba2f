// Sends a control message about datagrams in a session. Timers and sockets do this, so it never throws.

import { describeError, type Logger } from '@myelin/base'
import type { DatagramLink } from '@myelin/fabric'
import { datagramControlTypeName } from '@myelin/wire'

/** A peer that reads nothing misses the message, and with it a new key or the end of a channel. */
export function tellControl({ session }: DatagramLink, bytes: Uint8Array, logger: Logger): void {
  try {
    if (session.isOpen) session.post(datagramControlTypeName, bytes)
  } catch (error) {
    logger.log('warn', 'datagram-control-failed', { reason: describeError(error) })
  }
}
