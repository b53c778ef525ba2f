// Applies the settings that concern a whole process to a command that moves much data, with or without an agent inside.

import { collectionVeto } from '@myelin/base/system'
import { keepHeapRoomy } from '@myelin/node'
import { pollingVeto } from '@myelin/transport'
import type { AgentSettings } from './agent-home.ts'

/** Lasts until disposed. */
export function tuneProcess({ configuration }: AgentSettings): Disposable {
  const tuned = new DisposableStack()
  if (!configuration.limits.tuneGarbageCollection) tuned.use(collectionVeto.raise())
  if (!configuration.session.polling) tuned.use(pollingVeto.raise())
  tuned.use(keepHeapRoomyIfAllowed())
  return tuned
}

/** Does nothing while an agent of this process has `limits.tuneGarbageCollection` off. */
export function keepHeapRoomyIfAllowed(memoryBytesMax?: number): Disposable {
  return collectionVeto.isRaised ? new DisposableStack() : keepHeapRoomy(memoryBytesMax)
}
