// Reads and writes the lines of the control protocol (control-protocol.ts). Pure.

import {
  describeError,
  err,
  jsonDepthMax,
  ok,
  parseBoundedJson,
  type Result,
  readReason,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { count, type Fields, fieldFault, isRecord } from '@myelin/base/check'
import { type NodeError, parameterFault } from '@myelin/feature'
import { fromJsonForm, packJsonForm } from '@myelin/feature/calls'
import type { ControlMethod, ControlRequest, ControlResponse } from './control-protocol.ts'
import { controlLineBytesMax } from './limits.ts'

/** The methods that an agent has, by name. */
export type MethodChecks = ReadonlyMap<string, { readonly schema: Fields }>

/** What is wrong with a line, as the answer for its sender, with the id if there is one. */
export interface ControlRequestFault {
  readonly id: number | null
  readonly problem: string
}

export type ParsedControlRequest =
  | { readonly ok: true; readonly value: ControlRequest }
  | { readonly ok: false; readonly fault: ControlRequestFault }

export function parseControlRequest(line: Uint8Array, methods: MethodChecks): ParsedControlRequest {
  const parsed = parseObject(line)
  if (!parsed.ok) return wrong(null, parsed.fault)
  const { id, method, params = {}, ...rest } = parsed.value
  if (!count.accepts(id)) return wrong(null, 'id must be a whole number from 0 to 2^53-1')
  const extra = Object.keys(rest)[0]
  if (extra !== undefined) return wrong(id, `${shown(extra)} is not a member of a request`)
  const known = typeof method === 'string' ? methods.get(method) : undefined
  if (known === undefined) return wrong(id, unknownMethod(methods))
  if (!isRecord(params)) return wrong(id, 'params must be an object')
  const problem = checkParams(method as string, known.schema, params)?.message
  if (problem !== undefined) return wrong(id, problem)
  return ok({ id, method: method as ControlMethod, params: params as ControlRequest['params'] })
}

/** Returns undefined for a line that is not a response, or a response to no call. */
export function parseControlResponse(line: Uint8Array): ControlResponse | undefined {
  const parsed = parseObject(line)
  if (!parsed.ok) return undefined
  const { id, error } = parsed.value
  if (id !== null && !count.accepts(id)) return undefined
  if (error === undefined) return { id, result: parsed.value.result }
  if (!isRecord(error)) return undefined
  const { code, message: says, kind } = error
  if (typeof code !== 'string' || typeof says !== 'string') return undefined
  const kinds = ['recoverable', 'protocol', 'usage', 'fatal'] as const
  const known = kinds.find((one) => one === kind) ?? 'protocol'
  return { id, error: { code, message: says, kind: known, ...readReason(error) } }
}

/** Returns what is wrong with the parameters, or undefined. */
export function checkParams(
  method: string,
  schema: Fields,
  params: Readonly<Record<string, unknown>>,
): NodeError | undefined {
  const fault = fieldFault(schema, params)
  if (fault === undefined) return undefined
  const { name, check } = fault
  return check
    ? parameterFault(`${method}: ${name} must be ${check.expects}`, {
        reason: 'invalid_parameter',
        data: { name },
      })
    : parameterFault(`${method} has no parameter ${shown(name)}`, { reason: 'unknown_parameter' })
}

export function unknownMethod(methods: MethodChecks): string {
  return `method must be one of ${[...methods.keys()].join(', ')}`
}

/** Takes a call or an answer in its JSON form. If that is too long for a line, it is written as MessagePack. */
export function encodeControlLine(form: object): Uint8Array {
  const text = JSON.stringify(form)
  const line = utf8Encode(`${text}\n`)
  if (line.length <= controlLineBytesMax) return line
  try {
    return utf8Encode(`${JSON.stringify(packJsonForm(JSON.parse(text)))}\n`)
  } catch {
    // MessagePack cannot express it, so it is refused for its length.
    return line
  }
}

function parseObject(line: Uint8Array): Result<Record<string, unknown>, string> {
  const decoded = utf8Decode(line)
  if (decoded === undefined) return err('a line must be UTF-8')
  const parsed = parseBoundedJson(decoded)
  if (parsed.ok) {
    try {
      const value = decoded.includes('{"$') ? fromJsonForm(parsed.value) : parsed.value
      return isRecord(value) ? ok(value) : err('a line must be a JSON object')
    } catch (error) {
      return err(describeError(error))
    }
  }
  const isTooDeep = parsed.fault === 'json_too_deep'
  return err(
    isTooDeep ? `a line can be nested at most ${jsonDepthMax} deep` : 'a line must be JSON',
  )
}

function shown(name: string): string {
  return JSON.stringify(name.slice(0, 40))
}

function wrong(id: number | null, problem: string): ParsedControlRequest {
  return { ok: false, fault: { id, problem } }
}
