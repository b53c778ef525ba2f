// Validates a value with a Standard Schema (https://standardschema.dev).
//
// Zod's `~standard.validate` first tries a synchronous run, and begins again when a check returns a
// promise. Zod 3 and early releases of Zod 4 abandon that promise, so its rejection ends the process.
// `safeParseAsync` has no such fault, but always returns a promise, which later messages would overtake.

import type { SchemaIssue } from './contract-issues.ts'

/** A schema of Zod, Valibot, ArkType or another library that implements Standard Schema 1. */
export interface StandardSchema<Given = unknown, Parsed = Given> {
  readonly '~standard': {
    readonly version: 1
    readonly validate: (value: unknown) => SchemaResult<Parsed> | Promise<SchemaResult<Parsed>>
    readonly types?: { readonly input: Given; readonly output: Parsed } | undefined
  }
}

export type SchemaResult<Parsed = unknown> =
  | { readonly value: Parsed; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

type Validated = SchemaResult | Promise<SchemaResult>

interface ZodRun {
  readonly value: unknown
  readonly issues: readonly unknown[]
}

interface ZodSchema extends StandardSchema {
  /** Only Zod 4 has it. */
  readonly _zod?: { run(start: ZodRun, how: { async: true }): ZodRun | Promise<ZodRun> }
  safeParseAsync(value: unknown): Promise<{
    readonly data?: unknown
    readonly error?: { readonly issues: readonly SchemaIssue[] }
  }>
}

/** The kinds of schemas in Zod 3 that can meet a promise. */
const zod3Waiting: readonly unknown[] = ['ZodEffects', 'ZodLazy', 'ZodPromise']
const mayWaitBySchema = new WeakMap<object, boolean>()

/** The result is a promise only if the schema is asynchronous, or one of Zod 3 with a custom check. */
export function validate(schema: StandardSchema, value: unknown): Validated {
  if (!isZod(schema)) return schema['~standard'].validate(value)
  if (schema._zod === undefined)
    return mayWait(schema) ? parseAsync(schema, value) : schema['~standard'].validate(value)
  let run: ZodRun | Promise<ZodRun>
  try {
    run = schema._zod.run({ value, issues: [] }, { async: true })
  } catch (error) {
    return Promise.reject(error)
  }
  // The issues of a run have no texts, so a refused value is parsed again.
  if (run instanceof Promise)
    return run.then((end) => (end.issues.length > 0 ? parseAsync(schema, value) : fitting(end)))
  return run.issues.length > 0 ? schema['~standard'].validate(value) : fitting(run)
}

function isZod(schema: StandardSchema): schema is ZodSchema {
  return 'safeParseAsync' in schema && Reflect.get(schema['~standard'], 'vendor') === 'zod'
}

function fitting({ value }: ZodRun): SchemaResult {
  return { value }
}

async function parseAsync(schema: ZodSchema, value: unknown): Promise<SchemaResult> {
  const { data, error } = await schema.safeParseAsync(value)
  return error === undefined ? { value: data } : { issues: error.issues }
}

/** Searches a schema of Zod 3, or a list of them. */
function mayWait(part: unknown): boolean {
  if (Array.isArray(part)) return part.some(mayWait)
  const { _def: definition, shape } = Object(part)
  if (definition === undefined) return false
  const known = mayWaitBySchema.get(definition)
  if (known !== undefined) return known
  mayWaitBySchema.set(definition, true)
  const isFound =
    zod3Waiting.includes(definition.typeName) ||
    mayWait([...Object.values(definition), ...Object.values(shape ?? {})])
  mayWaitBySchema.set(definition, isFound)
  return isFound
}
