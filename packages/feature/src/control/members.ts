// Methods that only call a member of their feature need no code. Their handlers at the agent, and their
// members in an attached program, are made here from the `member` of their declarations. Pure.

import { is, type OptionCheck } from '@myelin/base/options'
import type { Member, MethodDeclaration, MethodDeclarations, MethodsOf } from './declarations.ts'
import type { MethodCalls } from './methods.ts'

type Values = Readonly<Record<string, unknown>>

/** The methods that need a handler written by hand. */
export type HandledMethods<Declared extends MethodDeclarations> = MethodsOf<{
  [Name in keyof Declared as Declared[Name] extends { readonly member: object }
    ? never
    : Name]: Declared[Name]
}>

/** The names of the members that the other methods call. */
export type MemberNames<Declared extends MethodDeclarations> = {
  [Name in keyof Declared]: Declared[Name] extends { readonly member: { name: infer Its } }
    ? Its
    : never
}[keyof Declared]

/** Makes the handlers. `open` returns the running feature, and the options for this caller. */
export function memberCalls<Declared extends MethodDeclarations, Call>(
  methods: Declared,
  open: (call: Call, options: object) => Promise<readonly [running: object, options: object]>,
): Omit<MethodCalls<MethodsOf<Declared>, Call>, keyof HandledMethods<Declared>> {
  const calls = withMembers(methods).map(({ method, params, name, args = [], returns }) => [
    method,
    async (given: Values, call: Call) => {
      const [running, options] = await open(call, without(given, args))
      const values = args.map((key) => given[key] ?? params[key]?.default)
      const result = await Reflect.apply(Reflect.get(running, name), running, [...values, options])
      return returns === undefined ? (result ?? {}) : { [returns]: result }
    },
  ])
  return Object.fromEntries(calls)
}

export interface AttachedMemberParts {
  /** The name of the feature's member of an agent, such as `jobs`. */
  readonly owner: string
  readonly checkOptions: OptionCheck
  /** Makes the error for an argument that is missing. */
  refusal(message: string): Error
  /** The parameters include the option `signal`. */
  call(method: never, params: never): Promise<unknown>
}

/** Makes the members of an attached program. They have the types of those of `Running`. */
export function attachedMembers<Running, Declared extends MethodDeclarations>(
  methods: Declared,
  { owner, checkOptions, refusal, call }: AttachedMemberParts,
): Pick<Running, MemberNames<Declared> & keyof Running> {
  const members = withMembers(methods).map(
    ({ method, params, result, name, args = [], returns }) => {
      const rules = { signal: is.signal, ...without(params, args) }
      const member = async (...given: unknown[]) => {
        const options = given[args.length] as object | undefined
        checkOptions<object>(`${owner}.${name}`, options, rules)
        // The agent would take it for the default of the parameter.
        const missing = args.find(
          (key, at) => given[at] === undefined && params[key]?.default === null,
        )
        if (missing !== undefined) throw refusal(`pass a ${missing}, or null to remove it`)
        const named = Object.fromEntries(args.map((key, at) => [key, given[at]]))
        const answer = (await call(method as never, { ...options, ...named } as never)) as Values
        return returns === undefined ? result && answer : answer[returns]
      }
      return [name, member]
    },
  )
  return Object.fromEntries(members)
}

function withMembers(
  methods: MethodDeclarations,
): (MethodDeclaration & Member & { method: string })[] {
  return Object.entries(methods).flatMap(([method, declared]) =>
    declared.member === undefined ? [] : [{ ...declared, ...declared.member, method }],
  )
}

function without<Value>(
  object: Readonly<Record<string, Value>>,
  names: readonly string[],
): Record<string, Value> {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)))
}
