// What the uses leave out of the features' duties. Pure.

import type { AnyFeature } from '@myelin/feature'
import { type DutyName, dutyTitles, isTried, type Use } from '@myelin/fixtures/duties/use'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export function* gapsOf(features: readonly AnyFeature[], uses: readonly Use[]): Generator<string> {
  for (const { name } of features)
    if (!uses.some(({ feature }) => feature === name))
      yield `the feature ${name} has no use; add test/duties.ts to its package`
  for (const use of uses) {
    const feature = features.find(({ name }) => name === use.feature)
    if (use.feature !== undefined && feature === undefined) yield `${use.title} names no feature`
    for (const gap of [...cellGaps(use), ...storeGaps(use, feature)]) yield `${use.title} ${gap}`
    const rival = uses.find(
      ({ feature, play }) => feature === use.feature && play?.scene === use.play?.scene,
    )
    if (use.play !== undefined && rival !== use)
      yield `${use.title} shares its scene with ${rival?.title}`
  }
}

/** Every feature has a row in the link matrix, or says why it has none. */
export function* transferGaps(features: readonly AnyFeature[], rows: Transfers): Generator<string> {
  for (const { name } of features)
    if (!rows.some(({ feature }) => feature === name))
      yield `the feature ${name} is not in the link matrix; add test/transfers.ts to its package`
  for (const row of rows) {
    const reasons = 'run' in row ? Object.values(row.notOn ?? {}) : [row.doesNotApply]
    if (!reasons.every(isSentence)) yield `${row.feature} needs a sentence on what it leaves out`
  }
}

function isSentence(words: unknown): boolean {
  return typeof words === 'string' && /\S \S.*\.$/.test(words)
}

function* cellGaps({ duties, play }: Use): Generator<string> {
  for (const name of Object.keys(dutyTitles) as DutyName[]) {
    const cell: Partial<Record<string, unknown>> = duties[name] ?? {}
    const words = cell.says ?? cell.doesNotApply ?? cell.missing
    if (!isSentence(words)) yield `needs a sentence on the duty "${name}"`
    else if (play === undefined && isTried(cell)) yield `has no play in which to try "${name}"`
  }
}

function* storeGaps({ duties }: Use, feature: AnyFeature | undefined): Generator<string> {
  const stores = feature?.stores ?? []
  if (stores.length === 0) return
  for (const name of ['restart', 'second', 'backup', 'restore', 'end'] as const)
    if ('doesNotApply' in (duties[name] ?? {})) yield `has stores, so "${name}" applies`
  const { restore } = duties
  if (restore === undefined || !('outcome' in restore)) return
  if (!stores.some((store) => store.restore === restore.outcome))
    yield `has no store that ${restore.outcome}`
  if (restore.outcome !== 'goes on' && restore.alone === undefined)
    yield 'has to show what the restored agent does while it is alone'
}
