// Predicates that a program passes to Myelin, such as `accepts` and `admits`. A promise and the result
// of a failed parse are truthy, but neither of them means yes.

import { warnOnce } from './options.ts'
import { isError } from './realm.ts'

/**
 * Returns a function that gives `false` for a promise or a failed parse. It passes every other result
 * on, so the caller decides what `undefined` or `1` means. `name` is the option, for a warning.
 */
export function checkedPredicate<Predicate extends ((...values: never[]) => unknown) | undefined>(
  name: string,
  predicate: Predicate,
): Predicate {
  if (typeof predicate !== 'function') return predicate
  return ((...values: never[]) =>
    checkedVerdict(name, predicate(...values), values[0])) as Predicate
}

/** Does the same for one result. `subject` is the value that the predicate has checked. */
export function checkedVerdict<Verdict>(
  name: string,
  verdict: Verdict,
  subject?: unknown,
): Verdict | false {
  if (typeof verdict !== 'object' || verdict === null || verdict === subject) return verdict
  const { then } = verdict as Partial<PromiseLike<unknown>>
  if (typeof then === 'function') {
    // Nothing else waits for it, so its rejection would end the process.
    then.call(verdict, undefined, () => {})
    warnOnce(
      'PREDICATE_RESULT',
      `${name} has returned a promise, which counts as false; return true or false at once`,
    )
    return false
  }
  if (!isFailedParse(verdict, subject)) return verdict
  warnOnce(
    'PREDICATE_RESULT',
    `${name} has returned a failed parse, which counts as false; return true or false`,
  )
  return false
}

/** Knows the results of Zod, Valibot, ArkType, Joi, Superstruct, Effect and Standard Schema. */
function isFailedParse(verdict: object, subject: unknown): boolean {
  const {
    success,
    ok,
    valid,
    _tag,
    error,
    issues,
    errors,
    0: first,
  } = verdict as Record<string, unknown>
  if ([verdict, error, first].some((one) => isError(one))) return true
  if (
    Array.isArray(issues) &&
    issues.some((one) => typeof one?.message === 'string' && 'path' in one)
  )
    return true
  const hasFailed =
    [success, ok, valid].includes(false) ||
    _tag === 'Left' ||
    Boolean(error) ||
    [issues, errors].some((list) => Array.isArray(list) && list.length > 0)
  // A parser that throws for a bad value returns a copy of a good one, which may have such fields.
  return hasFailed && !isCopy(verdict, subject)
}

function isCopy(value: object, of: unknown): boolean {
  const sorted = (_name: string, field: unknown) =>
    typeof field === 'object' && field !== null
      ? Object.fromEntries(Object.entries(field).sort(byName))
      : field
  try {
    return JSON.stringify(value, sorted) === JSON.stringify(of, sorted)
  } catch {
    return false
  }
}

function byName([one]: [string, unknown], [other]: [string, unknown]): number {
  return one < other ? -1 : 1
}
