// Tells the edits of a program from what a Yjs document does with the updates of the vault.

import { emptyBytes, equalBytes } from '@myelin/base'
import type * as Yjs from 'yjs'

export interface ProgramEditsParts {
  readonly Y: typeof Yjs
  readonly doc: Yjs.Doc
  /** The origin of the transactions that apply updates of the vault. */
  readonly origin: unknown
  edited(update: Uint8Array): void
}

/** Calls `edited` with each update that has to be stored, until the result is disposed. */
export function watchProgramEdits({ Y, doc, origin, edited }: ProgramEditsParts): Disposable {
  /** Yjs removes redundant formatting by itself, also at a reader. That waits for a real edit. */
  const cleanups: Uint8Array[] = []
  const cleaning = new WeakSet<Yjs.Transaction>()
  /** Yjs begins its cleanup after the observers of an arrival, which may edit too. */
  let isCleanupNext = false
  /** What was waiting at the end of the last transaction. */
  let waiting = waitingIn(doc)

  const begun = (transaction: Yjs.Transaction): void => {
    if (isCleanupNext) cleaning.add(transaction)
  }
  // An update that lacks its predecessor has no event. Yjs integrates it later, in the transaction
  // that brings the predecessor, which may be one of the vault.
  const applied = (transaction: Yjs.Transaction): void => {
    const before = waiting
    waiting = waitingIn(doc)
    if (transaction.origin === origin) return
    for (const [index, update] of waiting.entries())
      if (
        update.length > 0 &&
        update !== before[index] &&
        !equalBytes(update, before[index] ?? emptyBytes)
      )
        edited(Y.convertUpdateFormatV2ToV1(addedTo(Y, before[index] ?? emptyBytes, update)))
  }
  // By the event `update`, Yjs has forgotten what was deleted.
  const observed = (transaction: Yjs.Transaction): void => {
    isCleanupNext = transaction.origin === origin
    if (cleaning.has(transaction) && !deletesOnlyFormatting(Y, transaction))
      cleaning.delete(transaction)
  }
  const updated = (update: Uint8Array, _: unknown, __: unknown, transaction: Yjs.Transaction) => {
    if (transaction.origin === origin) return
    cleanups.push(update)
    if (!cleaning.has(transaction)) for (const edit of cleanups.splice(0)) edited(edit)
  }
  const ended = (): void => {
    isCleanupNext = false
  }

  const watching = new DisposableStack()
  const listen: Yjs.Doc['on'] = (name, listener) => {
    watching.defer(() => doc.off(name, listener))
    return doc.on(name, listener)
  }
  listen('beforeTransaction', begun)
  listen('beforeObserverCalls', applied)
  listen('afterTransaction', observed)
  listen('afterTransactionCleanup', ended)
  listen('update', updated)
  return watching
}

/** The insertions and the deletions that wait for earlier updates, in Yjs's second encoding. */
function waitingIn({ store }: Yjs.Doc): readonly Uint8Array[] {
  return [store.pendingStructs?.update ?? emptyBytes, store.pendingDs ?? emptyBytes]
}

/** Only the end of `update`, if that is all that `stored` lacks. Otherwise many edits in a row would each store all. */
function addedTo(Y: typeof Yjs, stored: Uint8Array, update: Uint8Array): Uint8Array {
  if (stored.length === 0) return update
  const end = Y.diffUpdateV2(update, Y.encodeStateVector(Y.parseUpdateMetaV2(stored).to))
  return equalBytes(Y.mergeUpdatesV2([stored, end]), update) ? end : update
}

function deletesOnlyFormatting(Y: typeof Yjs, transaction: Yjs.Transaction): boolean {
  const { local, beforeState, afterState, deleteSet } = transaction
  if (!local || [...afterState].some(([client, clock]) => clock !== beforeState.get(client)))
    return false
  let isFormatting = true
  Y.iterateDeletedStructs(transaction, deleteSet, (struct) => {
    isFormatting &&= struct instanceof Y.Item && struct.content instanceof Y.ContentFormat
  })
  return isFormatting
}
