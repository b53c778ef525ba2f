// A program as its approver reads it: what differs from the approved version, and the whole source. Pure.

import type { ViewListing } from '@myelin/feature'
import { sourceLines } from './program.ts'
import type { StoredProgram } from './site-store.ts'

export type TitledListing = ViewListing & { readonly title: string }

/** A page gets both versions of each changed file, beside the whole source. */
const comparedLengthMax = 64_000

export function listingsOf(one: StoredProgram, all: readonly StoredProgram[]): TitledListing[] {
  const text = sourceLines(one.program).join('\n')
  const changes = one.state === 'approved' ? [] : changesOf(one, all)
  const isCompared = JSON.stringify(changes).length <= comparedLengthMax
  const title = isCompared ? 'Source' : 'Source (too long to compare with the approved version)'
  return [...(isCompared ? changes : []), { kind: 'code', title, text, isUnfolded: true }]
}

/** Compares with the version that was approved last. */
function changesOf(one: StoredProgram, all: readonly StoredProgram[]): TitledListing[] {
  const approved = all.findLast(({ name, state }) => name === one.name && state === 'approved')
  if (approved === undefined) return []
  const textOf = ({ program }: StoredProgram, path: string) =>
    program.files.find((file) => file.path === path)?.text
  const paths = new Set([...one.program.files, ...approved.program.files].map(({ path }) => path))
  return [...paths].flatMap((path) => {
    const [before, after] = [textOf(approved, path), textOf(one, path)]
    if (before === after) return []
    const change =
      before === undefined ? 'Added to' : after === undefined ? 'Removed from' : 'Changed from'
    const title = `${change} the approved version: ${path}`
    return { kind: 'diff', title, before: before ?? '', after: after ?? '' }
  })
}
