// Reads the report that a training on tables leaves in its folder.

import { utf8Decode } from '@myelin/base'
import type { TableReport } from '../table-report.ts'
import { areTexts, fieldsOf, isBudget, isNumber, parseJson, readSchema } from './stored-schema.ts'

/** Returns undefined for a damaged report. */
export function reportFromFile(bytes: Uint8Array): TableReport | undefined {
  const report = parseJson(utf8Decode(bytes))
  const { schema, shape, rounds, quality, sites, isPrivate, privacy, notes } = fieldsOf(report)
  const isWhole =
    readSchema(schema).ok &&
    areAll(shape, isNumber) &&
    areAll(rounds, isRound) &&
    isQualityIfAny(quality) &&
    areAll(sites, isSite) &&
    typeof isPrivate === 'boolean' &&
    (privacy === undefined || isBudget(privacy)) &&
    areTexts(notes)
  return isWhole ? (report as TableReport) : undefined
}

function areAll(value: unknown, fits: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every((item) => fits(item))
}

function isRound(value: unknown): boolean {
  const { round, missing, metrics } = fieldsOf(value)
  return isNumber(round) && areTexts(missing) && areMetrics(metrics)
}

function isSite(value: unknown): boolean {
  const { name, rows, leftOut = 0, together, alone } = fieldsOf(value)
  return (
    typeof name === 'string' &&
    [rows, leftOut].every(isNumber) &&
    [together, alone].every(isQualityIfAny)
  )
}

function isQualityIfAny(value: unknown): boolean {
  if (value === undefined) return true
  const { rows, metrics, guessing = {}, classes = [], confusion = [] } = fieldsOf(value)
  return (
    isNumber(rows) &&
    areMetrics(metrics) &&
    areMetrics(guessing) &&
    areAll(classes, isClass) &&
    areAll(confusion, (row) => areAll(row, isNumber))
  )
}

function isClass(value: unknown): boolean {
  const { name, ...figures } = fieldsOf(value)
  return typeof name === 'string' && isNumber(figures.rows) && areMetrics(figures)
}

/** JSON stores a figure that has overflowed as null, which the report shows as a dash. */
function areMetrics(value: unknown): boolean {
  const isObject = typeof value === 'object' && value !== null
  return isObject && Object.values(value).every((one) => one === null || isNumber(one))
}
