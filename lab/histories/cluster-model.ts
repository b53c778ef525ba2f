// The model of a cluster's values: one map that serves one call after the other, and whose revisions rise.

import type { Rule } from './orders.ts'

export interface Entry {
  readonly key: string
  /** A fingerprint. */
  readonly value: string
  /** Null as long as no answer has told it. */
  readonly revision: number | null
}

export interface Values {
  readonly entries: readonly Entry[]
  /** The highest revision that a put has been told. */
  readonly revision: number
}

export const noValues: Values = { entries: [], revision: 0 }

/** A put, or without `entry` a delete, that has taken effect. */
export function changed(
  key: string,
  entry: Entry | undefined,
  condition: number | undefined,
): Rule<Values> {
  return (values) => {
    if (condition !== undefined && revisionOf(values, key) !== condition) return undefined
    if ((entry?.revision ?? Infinity) <= values.revision) return undefined
    const others = values.entries.filter((one) => one.key !== key)
    const entries = [...others, ...(entry ? [entry] : [])].sort((a, b) => (a.key < b.key ? -1 : 1))
    return { entries, revision: entry?.revision ?? values.revision }
  }
}

export function conditionFailed(key: string, condition: number): Rule<Values> {
  return (values) => (revisionOf(values, key) === condition ? undefined : values)
}

/** The key had this revision, of which 0 stands for none, and this value if one is given. */
export function read(key: string, revision: number, value?: string): Rule<Values> {
  return (values) => {
    const entry = values.entries.find((one) => one.key === key)
    if (entry === undefined || revision === 0) return !entry && revision === 0 ? values : undefined
    if ((entry.revision ?? revision) !== revision || (value ?? entry.value) !== entry.value)
      return undefined
    return {
      ...values,
      entries: values.entries.map((one) => (one === entry ? { ...one, revision } : one)),
    }
  }
}

export function listed(prefix: string, keys: readonly string[]): Rule<Values> {
  return (values) => {
    const below = values.entries.map(({ key }) => key).filter((key) => key.startsWith(prefix))
    return JSON.stringify(below) === JSON.stringify(keys) ? values : undefined
  }
}

function revisionOf({ entries }: Values, key: string): number | null {
  const entry = entries.find((one) => one.key === key)
  return entry === undefined ? 0 : entry.revision
}
