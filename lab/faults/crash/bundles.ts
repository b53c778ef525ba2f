// The bundle store under the crash test: every bundle that was taken over is there, whole, until it was handed on; and
// whatever was here is known again.

import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { BundleDatabase } from '@myelin/dtn/shell'
import type { CrashSubject } from './subject.ts'

/** What the worker promised to a neighbour. */
export type BundleAnswer =
  | { readonly kept: string; readonly sha256: string }
  | { readonly gone: string }

export const bundlesIn = (folder: string): string => join(folder, 'bundles.db')

export const digestOf = (bytes: Uint8Array): string =>
  createHash('sha256').update(bytes).digest('hex')

export const bundlesSubject: CrashSubject = {
  name: 'bundles',
  worker: resolve(import.meta.dirname, 'bundles-worker.ts'),
  judge: async (folder, answers) => {
    using store = BundleDatabase.open(bundlesIn(folder))
    const known = new Set(Array.from(store.known(), ({ id }) => id))
    return [...judgeAnswers(store, known, answers as readonly BundleAnswer[])]
  },
}

function* judgeAnswers(
  store: BundleDatabase,
  known: ReadonlySet<string>,
  answers: readonly BundleAnswer[],
): Generator<string> {
  for (const answer of answers) {
    if ('gone' in answer) {
      if (!known.has(answer.gone)) yield `${answer.gone} would be taken again`
      continue
    }
    const bytes = store.read(answer.kept)
    // Handed on, perhaps without time to say so.
    if (bytes === undefined && known.has(answer.kept)) continue
    if (bytes === undefined) yield `${answer.kept} is gone`
    else if (digestOf(bytes) !== answer.sha256) yield `${answer.kept} has changed`
  }
}
