// Finds all that a check refuses in a document, each with its path. Pure.

import { type Check, isPlainObject } from '@myelin/base/check'

/** A fault in a policy. */
export interface PolicyFault {
  /** The path, as names joined with dots: `roles.worker.sends`. */
  readonly path: string
  readonly problem: string
  /** What would be valid. */
  readonly expected: string
}

/** The check of a list of texts that says what is wrong with an item. */
export interface Explaining extends Check<unknown> {
  explainItem?(item: string): Omit<PolicyFault, 'path'> | undefined
}

export function faultsOf(check: Explaining, value: unknown, path: string): PolicyFault[] {
  const { form, expects } = check
  const fault = (problem: string, expected: string, at = path) => [{ path: at, problem, expected }]
  if (form?.kind === 'list') {
    const { item, lengthMax } = form
    if (!Array.isArray(value))
      return fault(`${shown(value)} stands here`, `a list, each ${item.expects}`)
    if (value.length > lengthMax)
      return fault(`${value.length} items are too many`, `at most ${lengthMax}`)
    const odd = value.findIndex((one) => !item.accepts(one))
    if (odd >= 0)
      return fault(`item ${odd + 1}, ${shown(value[odd])}, is not allowed`, item.expects)
    for (const [at, one] of value.entries()) {
      const found = check.explainItem?.(one)
      if (found !== undefined) return fault(`item ${at + 1}, ${found.problem}`, found.expected)
    }
    return []
  }
  if (form?.kind !== 'record' && form?.kind !== 'map')
    return check.accepts(value) ? [] : fault(`${shown(value)} is not allowed`, expects)
  if (!isPlainObject(value)) return fault(`${shown(value)} stands here`, 'a table')
  const entries = Object.entries(value)
  if (form.kind === 'map' && entries.length > form.lengthMax)
    return fault(`${entries.length} entries are too many`, `at most ${form.lengthMax}`)
  return entries.flatMap(([name, item]) => {
    const at = path === '' ? printable(name) : `${path}.${printable(name)}`
    if (form.kind === 'map')
      return form.key.accepts(name)
        ? faultsOf(form.item, item, at)
        : fault('is not a valid name', form.key.expects, at)
    const field = Object.hasOwn(form.fields, name) ? form.fields[name] : undefined
    return field
      ? faultsOf(field, item, at)
      : fault('is unknown', `one of ${Object.keys(form.fields).join(', ')}`, at)
  })
}

function printable(name: string): string {
  return /^[\w-]{1,64}$/.test(name) ? name : shown(name)
}

/**
 * Returns a value as it was written, shortened. For tables and lists it returns only their kind.
 */
function shown(value: unknown): string {
  if (value === null || value === undefined) return 'nothing'
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'object') return 'a table'
  const text = typeof value === 'string' ? JSON.stringify(value.slice(0, 60)) : String(value)
  return text.slice(0, 64)
}
