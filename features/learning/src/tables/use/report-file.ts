// Reads the report that a training on tables leaves in its folder.

import { utf8Decode } from '@myelin/base'
import { finite } from '@myelin/base/check'
import type { TableReport } from '../table-report.ts'
import { fieldsOf, isBudget, parseJson, readSchema, texts } from './stored-schema.ts'

/** Returns undefined for a damaged report. */
export function reportFromFile(bytes: Uint8Array): TableReport | undefined {
  const report = parseJson(utf8Decode(bytes))
  const { schema, shape, rounds, quality, sites, isPrivate, privacy, notes } = fieldsOf(report)
  const isWhole =
    readSchema(schema).ok &&
    areAll(shape, finite.accepts) &&
    areAll(rounds, isRound) &&
    isQualityIfAny(quality) &&
    areAll(sites, isSite) &&
    typeof isPrivate === 'boolean' &&
    (privacy === undefined || isBudget(privacy)) &&
    texts.accepts(notes)
  return isWhole ? (report as TableReport) : undefined
}

function areAll(value: unknown, fits: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every((item) => fits(item))
}

function isRound(value: unknown): boolean {
  const { round, missing, metrics } = fieldsOf(value)
  return finite.accepts(round) && texts.accepts(missing) && areMetrics(metrics)
}

function isSite(value: unknown): boolean {
  const { name, rows, leftOut = 0, together, alone } = fieldsOf(value)
  return (
    typeof name === 'string' &&
    [rows, leftOut].every(finite.accepts) &&
    [together, alone].every(isQualityIfAny)
  )
}

function isQualityIfAny(value: unknown): boolean {
  if (value === undefined) return true
  const { rows, metrics, guessing = {}, classes = [], confusion = [] } = fieldsOf(value)
  return (
    finite.accepts(rows) &&
    areMetrics(metrics) &&
    areMetrics(guessing) &&
    areAll(classes, isClass) &&
    areAll(confusion, (row) => areAll(row, finite.accepts))
  )
}

function isClass(value: unknown): boolean {
  const { name, ...figures } = fieldsOf(value)
  return typeof name === 'string' && finite.accepts(figures.rows) && areMetrics(figures)
}

/** JSON stores a figure that has overflowed as null, which the report shows as a dash. */
function areMetrics(value: unknown): boolean {
  const isObject = typeof value === 'object' && value !== null
  return isObject && Object.values(value).every((one) => one === null || finite.accepts(one))
}
