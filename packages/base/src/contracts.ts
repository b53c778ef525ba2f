// Contracts: the schemas for the input and the output of a message type or a queue
// (docs/guides/messages/contracts.md). A schema is any Standard Schema (https://standardschema.dev).
//
// A sender checks a value and sends its declared fields as they were given. Only the receiver uses the
// parsed value, so the result of a transform or a default is never parsed again.

import { custom } from './check.ts'
import { describeIssues } from './contract-issues.ts'
import { BaseError } from './errors.ts'
import { is, optionCheck } from './options.ts'
import { err, ok, type Result } from './result.ts'
import { type SchemaResult, type StandardSchema, validate } from './schema-validation.ts'

export type { StandardSchema }

/** The name of a message type or a queue, with the schemas of its input and its output. */
export interface Contract<
  Input extends StandardSchema = StandardSchema,
  Output extends StandardSchema = StandardSchema,
> {
  /** The name of the message type or the queue. */
  readonly name: string
  /** The schema of a payload, or of a job's input. Without one, every value fits. */
  readonly input?: Input | undefined
  /** The schema of an answer, or of a job's result. Without one, every value fits. */
  readonly output?: Output | undefined
}

export type ContractSide = 'input' | 'output'

type TypesOf<Of extends Contract, Side extends ContractSide> = NonNullable<
  NonNullable<Of[Side]>['~standard']['types']
>

/** What a caller passes. */
export type CallerInput<Of extends Contract> = TypesOf<Of, 'input'>['input']
/** What a handler gets: the input after defaults and transforms. */
export type HandlerPayload<Of extends Contract> = TypesOf<Of, 'input'>['output']
/** What a handler returns. */
export type HandlerOutput<Of extends Contract> = TypesOf<Of, 'output'>['input']
/** What a caller gets: the output after defaults and transforms. */
export type CallerOutput<Of extends Contract> = TypesOf<Of, 'output'>['output']

/** The parsed value, or the text of the refusal. */
export type Parsed<Value = unknown> = Result<Value, string>

const schemaRule = custom(
  'a Standard Schema, such as one of Zod, Valibot or ArkType',
  (value) => typeof Object(value)['~standard']?.validate === 'function',
)

const refusal = (message: string): BaseError =>
  new BaseError('BASE_OPTION', message, { kind: 'usage' })

/**
 * Declares the input and the output of a message type or a queue. Pass the result in place of the
 * name: it types the caller and the handler, and a value that does not fit is refused with the names
 * of its fields. Throws `BASE_OPTION`.
 */
export function contract<
  Input extends StandardSchema = StandardSchema,
  Output extends StandardSchema = StandardSchema,
>(options: Contract<Input, Output>): Contract<Input, Output> {
  // The check is strict, because a misspelled side would not be validated.
  optionCheck(refusal, true)('contract', options, {
    name: is.text,
    input: schemaRule,
    output: schemaRule,
  })
  if (!options?.name) throw refusal('contract needs the name of a message type or a queue')
  return Object.freeze({ name: options.name, input: options.input, output: options.output })
}

/** Tells a contract from a name. */
export function isContract(value: unknown): value is Contract {
  return typeof value === 'object' && value !== null && 'name' in value && 'input' in value
}

/**
 * Parses a value with one side of a contract. The result is a promise only if the schema is
 * asynchronous. An exception of the schema is passed on, because it says nothing about the value.
 * `noun` is what a refusal calls the value.
 */
export function parseSide(
  of: Contract,
  side: ContractSide,
  value: unknown,
  noun: string = side === 'input' ? 'input' : 'answer',
): Parsed | Promise<Parsed> {
  const { name, [side]: schema } = of
  if (schema === undefined) return ok(value)
  const settle = (result: SchemaResult): Parsed =>
    result.issues
      ? err(
          `the ${noun} of "${name}" does not fit its contract: ${describeIssues(result.issues, value)}`,
        )
      : ok(result.value)
  const result = validate(schema, value)
  return 'then' in result ? Promise.resolve(result).then(settle) : settle(result)
}
