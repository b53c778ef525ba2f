// A stream whose session is in another process, which relays its events. It is a `SessionStream`, so it
// behaves like that of a session here. The relay has its own flow control.

import type { AdaptiveWindow } from '../messages/window.ts'
import { SessionStream } from './session-stream.ts'
import type { StreamHost } from './stream-host.ts'

export type StreamRelay = Omit<StreamHost<SessionStream>, 'window' | 'sendReceipt'>

const unlimitedBytes = 2 ** 52

export function relayedStream(relay: StreamRelay, type: string, isOpener: boolean): SessionStream {
  const window = () => ({ bytes: unlimitedBytes, taken: () => {} }) as unknown as AdaptiveWindow
  const stream = new SessionStream({ ...relay, window, sendReceipt: () => {} }, 0, type, isOpener)
  stream.isOpening = false
  stream.raiseSendLimit(unlimitedBytes)
  return stream
}
