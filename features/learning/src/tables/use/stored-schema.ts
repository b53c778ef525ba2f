// Checks the parts that the file of a model and that of a report have in common. Both may come from others.

import { err, ok, parseBoundedJson, type Result } from '@myelin/base'
import {
  anyText,
  type Check,
  type Fields,
  finite,
  flag,
  fraction,
  invalidField,
  listOf,
  oneOf,
  openRecord,
  partial,
  where,
  whole,
} from '@myelin/base/check'
import { dateOrders } from '@myelin/tables'
import type { PrivacyBudget } from '../../privacy/ledger.ts'
import { inputsMax } from '../limits.ts'
import {
  cycles,
  type InputColumn,
  keyOf,
  scaledEdges,
  type TableSchema,
  type TargetColumn,
} from '../schema.ts'

/** The fields of a value that has not been checked. */
export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return Object(value)
}

/** Returns undefined for anything but JSON. */
export function parseJson(text: string | undefined): unknown {
  const parsed = parseBoundedJson(text ?? '')
  return parsed.ok ? parsed.value : undefined
}

const budget = openRecord({
  epsilon: where(finite, (value) => value >= 0),
  delta: where(fraction, (value) => value < 1),
})
export const isBudget: Check<PrivacyBudget>['accepts'] = budget.accepts

export const texts = listOf(anyText)

/** Returns a copy that has only the known fields. */
export function readSchema(value: unknown): Result<TableSchema, string> {
  const { inputs: listed, target: stated, rules: given } = fieldsOf(value)
  if (!Array.isArray(listed) || listed.length === 0) return err('its columns cannot be read')
  const inputs: InputColumn[] = []
  for (const one of listed) {
    const column = readInput(one)
    if (column === undefined) return err(`its column ${inputs.length + 1} cannot be read`)
    inputs.push(column)
  }
  const target = readTarget(stated)
  if (target === undefined) return err('its target cannot be read')
  const rules = readFields(given, partial({ missing: texts, decimal: mark }))
  if (rules === undefined) return err('its rules of reading cannot be read')
  const own = inputs.filter(({ kind }) => kind !== 'cycle')
  if (new Set([...own, target].map(({ name }) => name)).size <= own.length)
    return err('two of its columns have one name')
  const dates = new Set(own.flatMap((one) => (one.kind === 'number' && one.date ? [one.name] : [])))
  if (inputs.some(({ kind, name }) => kind === 'cycle' && !dates.has(name)))
    return err('one of its cycles has no date')
  return ok({ inputs, target, ...(given !== undefined && { rules }) })
}

const mark = oneOf('.', ',')
const positive = where(finite, (value) => value > 0)
const rising = where(
  listOf(finite),
  (all) => all.length >= 2 && all.every((one, at) => at === 0 || one > (all[at - 1] as number)),
)
const labels = where(texts, (all) => new Set(all.map(keyOf)).size === all.length)
const date = openRecord(partial({ order: oneOf(...dateOrders), isUtc: flag }))

const named = { kind: anyText, name: anyText }
const scaled = { ...named, mean: finite, scale: positive }
const numberRules = partial({
  unit: anyText,
  decimal: mark,
  date,
  marker: finite,
  skipsTexts: flag,
  range: where(rising, ({ length }) => length === 2),
  isCut: flag,
})
const cycle = { ...named, date, period: oneOf(...Object.keys(cycles)), points: whole(2, inputsMax) }

/** Copies the fields in the order of their checks, because commitments and secrets depend on the JSON. */
function readFields<Value = object>(value: unknown, checks: Fields): Value | undefined {
  const fields = fieldsOf(value)
  if (invalidField(checks, fields) !== undefined) return undefined
  const present = Object.keys(checks).filter((key) => fields[key] !== undefined)
  return Object.fromEntries(present.map((key) => [key, fields[key]])) as Value
}

function readInput(value: unknown): InputColumn | undefined {
  const { kind, edges } = fieldsOf(value)
  if (kind === 'category') return readFields(value, { ...named, categories: labels })
  if (kind === 'cycle') return readFields(value, cycle)
  if (kind !== 'number') return undefined
  const column = readFields<InputColumn>(value, {
    ...scaled,
    hasGaps: flag,
    ...numberRules,
    ...partial({ edges: rising, bound: positive }),
  })
  return column && (edges === undefined || rising.accepts(scaledEdges(column))) ? column : undefined
}

function readTarget(value: unknown): TargetColumn | undefined {
  const { kind, classes } = fieldsOf(value)
  if (kind !== 'classes')
    return kind === 'number' ? readFields(value, { ...scaled, ...numberRules }) : undefined
  const weights = where(listOf(positive), ({ length }) => length === fieldsOf(classes).length)
  return readFields(value, { ...named, classes: labels, ...partial({ weights, isUnbiased: flag }) })
}
