// Checks the parts that the file of a model and that of a report have in common. Both may come from others.

import { err, ok, parseBoundedJson, type Result } from '@myelin/base'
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

export function isBudget(value: unknown): value is PrivacyBudget {
  const { epsilon, delta } = fieldsOf(value)
  return isNumber(epsilon) && epsilon >= 0 && isNumber(delta) && delta >= 0 && delta < 1
}

export function isNumber(value: unknown): value is number {
  return Number.isFinite(value)
}

export function areTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((one) => typeof one === 'string')
}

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
  const rules = readFields(given, {}, { missing: areTexts, decimal: isMark })
  if (rules === undefined) return err('its rules of reading cannot be read')
  const own = inputs.filter(({ kind }) => kind !== 'cycle')
  if (new Set([...own, target].map(({ name }) => name)).size <= own.length)
    return err('two of its columns have one name')
  const dates = new Set(own.flatMap((one) => (one.kind === 'number' && one.date ? [one.name] : [])))
  if (inputs.some(({ kind, name }) => kind === 'cycle' && !dates.has(name)))
    return err('one of its cycles has no date')
  return ok({ inputs, target, ...(given !== undefined && { rules }) })
}

type Checks = Readonly<Record<string, (value: unknown) => boolean>>

const isText = (value: unknown) => typeof value === 'string'
const isFlag = (value: unknown) => typeof value === 'boolean'
const isMark = (value: unknown) => value === '.' || value === ','
const isPositive = (value: unknown) => isNumber(value) && value > 0
const isRising = (value: unknown): value is number[] =>
  Array.isArray(value) &&
  value.length >= 2 &&
  value.every((one, at) => isNumber(one) && (at === 0 || one > value[at - 1]))
const dateChecks: Checks = {
  order: (value) => dateOrders.some((one) => one === value),
  isUtc: isFlag,
}
const isDate = (value: unknown) =>
  value instanceof Object && readFields(value, {}, dateChecks) !== undefined

const named: Checks = { kind: isText, name: isText }
const scaled: Checks = { ...named, mean: isNumber, scale: isPositive }
const numberRules: Checks = {
  unit: isText,
  decimal: isMark,
  date: isDate,
  marker: isNumber,
  skipsTexts: isFlag,
  range: (value) => isRising(value) && value.length === 2,
  isCut: isFlag,
}
const cycle: Checks = {
  ...named,
  date: isDate,
  period: (value) => Object.keys(cycles).some((one) => one === value),
  points: (value) => Number.isInteger(value) && Number(value) >= 2 && Number(value) <= inputsMax,
}

/** Copies the fields in the order of their checks, because commitments and secrets depend on the JSON. */
function readFields<Value = object>(
  value: unknown,
  needed: Checks,
  optional: Checks = {},
): Value | undefined {
  const fields = fieldsOf(value)
  const checks = [
    ...Object.entries(needed),
    ...Object.entries(optional).filter(([key]) => fields[key] !== undefined),
  ]
  if (!checks.every(([key, fits]) => fits(fields[key]))) return undefined
  return Object.fromEntries(checks.map(([key]) => [key, fields[key]])) as Value
}

function readInput(value: unknown): InputColumn | undefined {
  const { kind, edges } = fieldsOf(value)
  if (kind === 'category') return readFields(value, { ...named, categories: areLabels })
  if (kind === 'cycle') return readFields(value, cycle)
  if (kind !== 'number') return undefined
  const column = readFields<InputColumn>(
    value,
    { ...scaled, hasGaps: isFlag },
    { ...numberRules, edges: isRising, bound: isPositive },
  )
  return column && (edges === undefined || isRising(scaledEdges(column))) ? column : undefined
}

function readTarget(value: unknown): TargetColumn | undefined {
  const { kind, classes } = fieldsOf(value)
  if (kind !== 'classes')
    return kind === 'number' ? readFields(value, scaled, numberRules) : undefined
  const weights = (all: unknown) =>
    Array.isArray(all) && all.length === fieldsOf(classes).length && all.every(isPositive)
  return readFields(value, { ...named, classes: areLabels }, { weights, isUnbiased: isFlag })
}

function areLabels(value: unknown): value is readonly string[] {
  return areTexts(value) && new Set(value.map(keyOf)).size === value.length
}
