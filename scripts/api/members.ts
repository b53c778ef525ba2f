// The members of interfaces and classes as their users see them: without private ones, with those that come from
// bases which no package exports, and with the signatures of members that are borrowed from another interface.

import type { Declaration, Module, Modules } from './declarations.ts'
import { bodyOf, type Statement, statementsOf } from './statements.ts'

export interface Member extends Statement {
  /** The module in which the names in the text have their meaning. */
  readonly module: Module
}

/** `Agent['send']` as the whole type of a member. */
const borrowed = /^(?:readonly )?(\w+): (\w+)\['(\w+)'\]$/

/** Undefined where the statement is neither an interface nor a class. */
export function membersOf(
  modules: Modules,
  module: Module,
  { text }: Statement,
): Member[] | undefined {
  const body = bodyOf(text)
  if (body === undefined) return undefined
  return statementsOf(body)
    .filter((member) => !/^(?:#|private |protected )/.test(member.text))
    .flatMap((member) => withSignature(modules, module, member))
}

/** The bases of an interface in its heading: `NodeAgent` in `interface NodeAgent extends NodeAgent`. */
export function basesOf(heading: string): string[] {
  const [, list = ''] = /^interface .*? extends (.*)$/.exec(heading) ?? []
  return list.split(/, (?![^<]*>)/).filter((base) => base !== '')
}

function withSignature(modules: Modules, module: Module, member: Statement): Member[] {
  const text = member.text.replace(/;$/, '')
  const [, name = '', owner = '', original = ''] = borrowed.exec(text) ?? []
  const declaration = name === '' ? undefined : modules.named(module, owner)
  const lenders = declaration && membersNamed(declaration, original)
  if (declaration === undefined || lenders === undefined || lenders.length === 0)
    return [{ ...member, text, module }]
  return lenders.map((lender, index) => ({
    comment: index === 0 ? member.comment || lender.comment : '',
    text: lender.text.replace(original, name).replace(/;$/, ''),
    module: declaration.module,
  }))
}

/** A property, or a method with its overloads. */
function membersNamed({ statements }: Declaration, name: string): Statement[] {
  const start = new RegExp(`^(?:readonly )?${name}[<(:]`)
  return statements
    .flatMap(({ text }) => statementsOf(bodyOf(text) ?? ''))
    .filter(({ text }) => start.test(text))
}
