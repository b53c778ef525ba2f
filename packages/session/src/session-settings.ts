// What one side of a session permits at its beginning.

import type { SettingsFrame } from '@myelin/wire'
import { dataWindowBytesMin, streamsMax, streamWindowBytes } from './limits.ts'
import type { SessionEnvironment } from './session-options.ts'

export function firstSettings({
  dataWindowBytes,
  messageBytesMax,
}: SessionEnvironment): SettingsFrame {
  const dataMax = Math.min(dataWindowBytesMin, dataWindowBytes)
  return { dataMax, streamDataMax: streamWindowBytes, streamsMax, messageBytesMax }
}
