// The check of options that every public call makes before it has any effect
// (docs/reference/api.md#options). Programs in JavaScript, and those that Node.js runs without
// checking types, can pass anything.
//
// A wrong value is refused, and so is an unknown name that asks for a guarantee. Other unknown
// names get one warning, because released programs may pass them. Valid options cost no allocation.

import { warn } from '#platform'
import { anyText, between, type Check, custom, either, expecting, flag, oneOf } from './check.ts'
import { BaseError } from './errors.ts'
import { comparedLengthMax, optionWarningsMax } from './limits.ts'
import { nearestName } from './nearest-name.ts'
import { isDate } from './realm.ts'
import { RecentMap } from './recent-map.ts'

export { nearestName }

/** The check of one option. */
export interface OptionRule extends Check<unknown> {
  /** Whether JavaScript converts this wrong value, so that a program may have worked with it. */
  readonly converts?: (value: unknown) => boolean
  /** Otherwise `null` is left to the call, most of which take it for no value. */
  readonly refusesNull?: true
  /** Set for a guarantee. A function decides which unknown options are meant to be this one. */
  readonly guarantee?: true | ((name: string, value: unknown) => boolean)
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
  text: {
    ...expecting('text', anyText),
    // Numbers, URLs and Buffers have a text of their own.
    converts: (value) =>
      /^(number|bigint)$/.test(typeof value) || (isRecord(value) && 'toJSON' in value),
  } as OptionRule,
  callback: custom('a function', (value) => typeof value === 'function'),
  object: custom('an object', (value) => Object(value) === value),
  list: custom('a list', (value) => typeof value === 'object' && Symbol.iterator in Object(value)),
  bytes: custom('bytes', ArrayBuffer.isView),
  // A signal may come from another realm.
  signal: custom('an AbortSignal', (value) => typeof Object(value).aborted === 'boolean'),
  flag: {
    ...expecting('true or false', flag),
    converts: (value) => value === 0 || value === 1 || value === 'true',
  } as OptionRule,
  number: {
    ...between(-Infinity, Infinity, 'a number'),
    converts: (value) =>
      isDate(value) || (typeof value === 'string' && /^\d+(\.\d+)?$/.test(value)),
  } as OptionRule,
  oneOf: oneOf as (...words: readonly unknown[]) => OptionRule,
  either: (...rules: readonly OptionRule[]): OptionRule => rules.reduce(either),
} as const

/** Roles that are not understood would leave a `member`, who may do everything. */
export const rolesRule: OptionRule = {
  ...custom("a list, such as ['worker']", Array.isArray),
  refusesNull: true,
  guarantee: (name, value) =>
    (/^role/i.test(name) || nearestName(name, ['roles']) !== undefined) && value !== 'member',
}

/** Guarantees of some calls that no other call may ignore, with the values that ask for them. */
const guarantees: Readonly<Record<string, RegExp>> = {
  path: /^(circuit|onion|mix|relay|bundle|group)$/i,
  delivery: /least|exact/i,
  receipt: /^(sent|stored|delivered|read|true)$/,
  idempotencyKey: /./,
  if: /./,
  ifUnheard: /^fail$/,
  isFor: /^function$/,
  isAnonymous: /^true$/,
  isPostQuantum: /^true$/,
}

/** These take one of a few words, and their names are close to ordinary ones. */
const wordGuarantees: readonly string[] = ['path', 'delivery', 'receipt']

/** Words in the names under which a value such as `onion` asks for a route. Elsewhere it is data. */
const routeWords =
  /\b(paths?|rout(e[sd]?|ing)|proxy|relays?|hops?|via|through|over|way|transports?|network|tunnel|mode|delivery|privacy|anonym\w*|hid(e|ing))\b/i

const warned = new RecentMap<string, true>(optionWarningsMax)

/** Marks an option that its caller relies on: a misspelling of its name is refused. */
export function guarantee(
  { expects, accepts, form }: OptionRule,
  isMeant: NonNullable<OptionRule['guarantee']> = true,
): OptionRule {
  return { ...custom(expects, accepts, form), guarantee: isMeant }
}

/**
 * Makes the check for calls that have an error code of their own. A strict one refuses all that
 * others only warn of.
 */
export function optionCheck(refusal: (message: string) => Error, isStrict = false): OptionCheck {
  const report = (code: string, message: string, isRefused: boolean): void => {
    if (isStrict || isRefused) throw refusal(message)
    warnOnce(code, message)
  }
  return (call, options: unknown, rules: Rules) => {
    if (options === undefined) return
    if (!isRecord(options)) {
      const message = `${call} takes its options as an object with ${Object.keys(rules).join(', ')}`
      report('OPTION_VALUE', message, mayBeGuarantee(options, rules))
      return
    }
    for (const name in options) {
      const value = options[name]
      const rule = Object.hasOwn(rules, name) ? rules[name] : undefined
      if (value === undefined || (value === null && !isStrict && !rule?.refusesNull)) continue
      if (rule === undefined) report('OPTION_UNKNOWN', ...unknownName(call, name, value, rules))
      else if (!rule.accepts(value)) {
        const isUsable = rule.converts?.(value) && convert(options, name, value)
        report('OPTION_VALUE', `${call}: ${name} must be ${wanted(rule, value)}`, !isUsable)
      }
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

/** Text from the environment would be appended to a time instead of added. Returns false for frozen options. */
function convert(options: object, name: string, value: unknown): boolean {
  return typeof value !== 'string' || Reflect.set(options, name, value === 'true' || Number(value))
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

/** Such as the revision in `cluster.put(key, value, 7)`. */
function mayBeGuarantee(value: unknown, rules: Rules): boolean {
  const fits = (rule: OptionRule) => typeof value === 'string' || rule.accepts(value)
  return Object.values(rules).some((rule) => rule.guarantee && fits(rule))
}

/** Returns the message, and whether the option asks for a guarantee. */
function unknownName(call: string, name: string, value: unknown, rules: Rules): [string, boolean] {
  const names = Object.keys(rules)
  const nearest = nearestOption(name, names)
  const shown = Object(value) === value ? typeof value : String(value)
  const meant = names.find((known) => {
    const { guarantee, accepts } = rules[known] as OptionRule
    if (guarantee !== true) return guarantee?.(name, value)
    // `recipe: 'soup'` is data, and `reciept: 'stored'` a typing error.
    const mayAsk = () => guarantees[known]?.test(shown) !== false || accepts(value)
    return (
      known === nearest &&
      (name.toLowerCase() === known || !wordGuarantees.includes(known) || mayAsk())
    )
  })
  const isForeign = guarantees[nearestName(name, Object.keys(guarantees)) ?? '']?.test(shown)
  const isRoute = routeWords.test(name.replace(/_|(?<=[a-z])(?=[A-Z])/g, ' '))
  const isHiding =
    (value === true || isRoute) && /^(circuit|onion|mix)$/i.test(value === true ? name : shown)
  const right = meant ?? nearest
  const advice = right ? `did you mean "${right}"?` : `it has ${names.join(', ')}`
  const message = `${call} has no option ${JSON.stringify(name.slice(0, comparedLengthMax))}; ${advice}`
  return [message, meant !== undefined || isForeign === true || isHiding]
}

/** Also finds `ttlMs` for `ttl`, and `isForced` for `force`. */
function nearestOption(name: string, names: readonly string[]): string | undefined {
  const isPart = (known: string) => known.toLowerCase().includes(name.toLowerCase())
  return nearestName(name, names) ?? (name.length > 2 ? names.find(isPart) : undefined)
}
