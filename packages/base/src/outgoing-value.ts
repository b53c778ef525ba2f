// What the sender of a contract does: it checks the form that travels, and keeps undeclared fields in.

import { type Contract, type ContractSide, type Parsed, parseSide } from './contracts.ts'
import { contains, declaredFields } from './declared-fields.ts'
import { ok } from './result.ts'

type Steps = Generator<Parsed | Promise<Parsed>, Parsed, Parsed>

/**
 * Returns the value to send, or the text of the refusal. `arrived` returns a new copy of the value as its
 * receiver would get it. The result is a promise only if the schema is asynchronous.
 */
export function outgoingValue(
  of: Contract,
  side: ContractSide,
  arrived: () => unknown,
  noun?: string,
): Parsed | Promise<Parsed> {
  const steps = check(arrived, (value) => parseSide(of, side, value, noun))
  const run = (last?: Parsed): Parsed | Promise<Parsed> => {
    const { done, value } = steps.next(last as Parsed)
    return done ? value : 'then' in value ? value.then(run) : run(value)
  }
  return run()
}

function* check(
  arrived: () => unknown,
  parse: (value: unknown) => Parsed | Promise<Parsed>,
): Steps {
  const parsed = yield parse(arrived())
  if (!parsed.ok) return parsed
  const value = arrived()
  const isWhole = typeof value !== 'object' || contains(parsed.value, value)
  return ok(isWhole ? value : yield* declaredFields(arrived, parse, parsed.value))
}
