// The check of options that every public call makes before it has any effect
// (docs/reference/api.md#options). Programs in JavaScript, and those that Node.js runs without
// checking types, can pass anything.
//
// A wrong value is refused, and so is an unknown name. Valid options cost no allocation.

import { warn } from '#platform'
import { anyText, between, type Check, custom, either, expecting, flag, oneOf } from './check.ts'
import { BaseError } from './errors.ts'
import { comparedLengthMax, warningsMax } from './limits.ts'
import { nearestName } from './nearest-name.ts'
import { RecentMap } from './recent-map.ts'

export { nearestName }

/** The check of one option. */
export interface OptionRule extends Check<unknown> {
  /** Otherwise `null` is left to the call, most of which take it for no value. */
  readonly refusesNull?: true
}

/** A rule for each option, so that a new option does not compile without one. */
export type OptionRules<Options> = { readonly [Name in keyof Options]-?: OptionRule }

/** Throws for options that are refused. `call` is the name of the call as its user writes it. */
export type OptionCheck = <Options extends object>(
  call: string,
  options: Options | undefined,
  rules: NoInfer<OptionRules<Options>>,
) => void

type Rules = Readonly<Record<string, OptionRule>>

/** The usual rules. The code that uses a number checks its range. */
export const is = {
  text: expecting('text', anyText) as OptionRule,
  callback: custom('a function', (value) => typeof value === 'function'),
  object: custom('an object', (value) => Object(value) === value),
  list: custom('a list', (value) => typeof value === 'object' && Symbol.iterator in Object(value)),
  bytes: custom('bytes', ArrayBuffer.isView),
  // A signal may come from another realm.
  signal: custom('an AbortSignal', (value) => typeof Object(value).aborted === 'boolean'),
  flag: expecting('true or false', flag) as OptionRule,
  number: between(-Infinity, Infinity, 'a number') as OptionRule,
  oneOf: oneOf as (...words: readonly unknown[]) => OptionRule,
  either: (...rules: readonly OptionRule[]): OptionRule => rules.reduce(either),
} as const

/** Roles that are not understood would leave a `member`, who may do everything. */
export const rolesRule: OptionRule = {
  ...custom("a list, such as ['worker']", Array.isArray),
  refusesNull: true,
}

/** A job or a message may be passed as options, to pass on its `signal` and its `trace`. */
const handlerInputFields: ReadonlySet<string> = new Set(
  `ack attempt attempts checkpoint child createdMs cursor deadlineMs expiresMs fence from id input
  isAwaited isStreamed kind labels payload priority queue receive refuse release retryAfter save
  signal sentMs sleep step submitter timestampMs topic trace type`.split(/\s+/),
)

const warned = new RecentMap<string, true>(warningsMax)

/**
 * Makes the check for calls that have an error code of their own. A strict one also refuses `null`,
 * and a job or a message as options.
 */
export function optionCheck(refusal: (message: string) => Error, isStrict = false): OptionCheck {
  return (call, options: unknown, rules: Rules) => {
    if (options === undefined) return
    if (!isRecord(options))
      throw refusal(`${call} takes its options as an object with ${Object.keys(rules).join(', ')}`)
    for (const name in options) {
      const value = options[name]
      if (value === undefined) continue
      const rule = Object.hasOwn(rules, name) ? rules[name] : undefined
      if (rule === undefined) {
        if (isStrict || !isHandlerInputField(options, name))
          throw refusal(unknownName(call, name, rules))
      } else if ((value !== null || isStrict || rule.refusesNull) && !rule.accepts(value))
        throw refusal(`${call}: ${name} must be ${wanted(rule, value)}`)
    }
  }
}

/** The check for calls without an error code of their own. Throws `BASE_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new BaseError('BASE_OPTION', message, { kind: 'usage' }),
)

/** Warns of a mistake that does not stop the call, once in a process. */
export function warnOnce(code: string, message: string): void {
  warned.take(message, () => {
    warn(code, message)
    return true
  })
}

/** Only a word is quoted. Any other value may be a secret. */
function wanted({ expects }: OptionRule, value: unknown): string {
  const isWord = expects.startsWith('one of') && typeof value === 'string' && value.length < 32
  return isWord ? `${expects}, not ${JSON.stringify(value)}` : expects
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return (
    typeof value === 'object' && value !== null && !Array.isArray(value) && !('aborted' in value)
  )
}

function isHandlerInputField(options: object, name: string): boolean {
  const isHandlerInput = 'from' in options && ('payload' in options || 'input' in options)
  return isHandlerInput && handlerInputFields.has(name)
}

function unknownName(call: string, name: string, rules: Rules): string {
  const names = Object.keys(rules)
  const nearest = nearestOption(name, names)
  const advice = nearest ? `did you mean "${nearest}"?` : `it has ${names.join(', ')}`
  return `${call} has no option ${JSON.stringify(name.slice(0, comparedLengthMax))}; ${advice}`
}

/** Also finds `ttlMs` for `ttl`, and `isForced` for `force`. */
function nearestOption(name: string, names: readonly string[]): string | undefined {
  const isPart = (known: string) => known.toLowerCase().includes(name.toLowerCase())
  return nearestName(name, names) ?? (name.length > 2 ? names.find(isPart) : undefined)
}
