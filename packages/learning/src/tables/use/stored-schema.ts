// Checks the parts that the file of a model and that of a report have in common. Both may come from others.

import { err, ok, parseBoundedJson, type Result } from '@myelin/base'
import type { PrivacyBudget } from '../../privacy/ledger.ts'
import { type InputColumn, keyOf, type TableSchema, type TargetColumn } from '../schema.ts'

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
  const { inputs: listed, target: named } = fieldsOf(value)
  if (!Array.isArray(listed) || listed.length === 0) return err('its columns cannot be read')
  const inputs: InputColumn[] = []
  for (const one of listed) {
    const column = readInput(one)
    if (column === undefined) return err(`its column ${inputs.length + 1} cannot be read`)
    inputs.push(column)
  }
  const target = readTarget(named)
  if (target === undefined) return err('its target cannot be read')
  const names = new Set([...inputs, target].map(({ name }) => name))
  return names.size > inputs.length
    ? ok({ inputs, target })
    : err('two of its columns have one name')
}

function readInput(value: unknown): InputColumn | undefined {
  const { kind, name, categories, hasGaps } = fieldsOf(value)
  if (kind === 'category')
    return typeof name === 'string' && areLabels(categories)
      ? { kind, name, categories }
      : undefined
  const scaled = readScaled(value)
  return scaled && typeof hasGaps === 'boolean' ? { ...scaled, hasGaps } : undefined
}

function readTarget(value: unknown): TargetColumn | undefined {
  const { kind, name, classes } = fieldsOf(value)
  if (kind !== 'classes') return readScaled(value)
  return typeof name === 'string' && areLabels(classes) ? { kind, name, classes } : undefined
}

function readScaled(value: unknown): Extract<TargetColumn, { kind: 'number' }> | undefined {
  const { kind, name, mean, scale } = fieldsOf(value)
  if (kind !== 'number' || typeof name !== 'string') return undefined
  return isNumber(mean) && isNumber(scale) && scale > 0 ? { kind, name, mean, scale } : undefined
}

function areLabels(value: unknown): value is readonly string[] {
  return areTexts(value) && new Set(value.map(keyOf)).size === value.length
}
