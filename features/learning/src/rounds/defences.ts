// Which defences of a training can be combined. Commands and functions refuse by the same table, each in its own names.

import { demand } from '../errors.ts'
import { aggregationMembersMin } from '../limits.ts'
import { maskedWorkersMin } from '../robust/groups.ts'
import { type RobustRule, robustRules, updatesMin } from '../robust/rules.ts'

type TaskName = 'devices' | 'digits' | 'model' | 'tables'
type Field = keyof typeof flags
type Plan = Partial<Readonly<Record<Field, unknown>>> & {
  readonly workers: number
  readonly rule?: RobustRule | undefined
  readonly privacy?: { readonly epsilon: number; readonly noiseBy?: string }
}

const flags = {
  workers: '--agents',
  isPrivate: '--private',
  hasSecondServer: '--two-servers',
  rule: '--average',
  privacy: '--epsilon',
  noiseBy: '--noise-by',
  strategy: '--strategy',
  compression: '--compress',
  examplesMax: '--max-rows',
  weightMax: '--max-weight',
  sample: '--per-round',
}

/** Says what is wrong with a plan. `spare` workers are meant to be lost. */
export function conflictIn(
  task: TaskName,
  plan: Plan,
  { spare = 0, name = (field: Field): string => flags[field] } = {},
): string | undefined {
  const { rule, strategy, workers, privacy } = plan
  if (rule && !robustRules.includes(rule))
    return `${name('rule')} must be one of ${robustRules.join(', ')}`
  const chosen = { ...plan, noiseBy: privacy?.noiseBy !== 'members' && privacy?.noiseBy }
  const first = (...fields: Field[]) => fields.filter((field) => chosen[field]).map(name)[0]
  const hiding = first('isPrivate', 'hasSecondServer')
  // A rule compares the masked sums of small groups.
  const hasGroups = task !== 'devices' && plan.isPrivate && rule
  const reader =
    first('compression', 'examplesMax', 'weightMax', 'noiseBy') ?? (!hasGroups && first('rule'))
  const mend = 'leave one of them out'
  if (hiding && reader) return `${reader} needs single updates, which ${hiding} hides; ${mend}`
  const needsMean = task !== 'model' && (strategy === 'scaffold' || strategy === 'fedbuff')
  const pair = [
    [first('hasSecondServer'), first('isPrivate')],
    // Sums of changing groups would reveal single updates.
    [hasGroups && first('sample'), `${hiding} with ${name('rule')}`],
    [first('noiseBy'), first('rule', 'compression')],
    [needsMean && `${name('strategy')} ${strategy}`, hiding ?? first('rule', 'privacy')],
  ].find(([one, other]) => one && other)
  if (pair) return `${pair.join(' cannot be combined with ')}; ${mend}`
  const needs = (what: string, least: number) =>
    workers < least ? `${what} needs ${name('workers')} ${least} or more` : undefined
  if (hasGroups)
    return needs(`${hiding} with ${name('rule')} ${rule}`, maskedWorkersMin(rule) + spare)
  if (rule && (task === 'tables' || task === 'devices'))
    return needs(`${name('rule')} ${rule}`, updatesMin(rule, 1))
  return hiding && needs(hiding, aggregationMembersMin + spare)
}

/** Compression is no defence, so a function goes without it where it cannot work. */
export function demandDefences(task: TaskName, plan: Plan, random?: unknown): void {
  const name = (field: Field) =>
    task === 'devices' && field === 'workers' ? 'minParticipants' : field
  const conflict = conflictIn(task, { ...plan, compression: undefined }, { name })
  demand(conflict === undefined, 'LEARNING_OPTION_INVALID', conflict ?? '')
  const needsRandom = plan.isPrivate || plan.hasSecondServer || plan.privacy?.noiseBy
  const mend = 'masks and noise need a source of randomness; pass "random"'
  demand(!needsRandom || random !== undefined, 'LEARNING_OPTION_INVALID', mend)
}
