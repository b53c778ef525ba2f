// Merges stored updates in a Yjs document of their own. That of the program may hold unsaved edits, and
// deleted text that an undo manager keeps.

import type * as Yjs from 'yjs'
import type { StoredUpdate } from './stored-updates.ts'

export interface MergedUpdates {
  /** It has dropped deleted content, and encodes also the updates that wait for earlier ones. */
  readonly doc: Yjs.Doc
  /** The updates that are in `doc`: all but the invalid ones. */
  readonly merged: readonly StoredUpdate[]
}

export function mergeUpdates(Y: typeof Yjs, updates: readonly StoredUpdate[]): MergedUpdates {
  let merged = updates
  for (;;) {
    const doc = new Y.Doc()
    const invalid = merged.find(({ bytes }) => !applies(Y, doc, bytes))
    if (invalid === undefined) return { doc, merged }
    // Yjs may have applied half of it, so the others begin again.
    merged = merged.filter((update) => update !== invalid && decodes(Y, update.bytes))
  }
}

export function decodes(Y: typeof Yjs, bytes: Uint8Array): boolean {
  try {
    Y.decodeUpdate(bytes)
    return true
  } catch {
    return false
  }
}

export function applies(Y: typeof Yjs, doc: Yjs.Doc, bytes: Uint8Array): boolean {
  try {
    Y.applyUpdate(doc, bytes)
    return true
  } catch {
    return false
  }
}
