// Errors about the parameters of a control call.

import { type ErrorReason, NodeError } from '@myelin/base'
import { type Fields, fieldFault } from '@myelin/base/check'

export function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text)
}
export function parameterFault(message: string, why?: ErrorReason): NodeError {
  return new NodeError('NODE_CONTROL', message, { kind: 'usage', ...why })
}
/** A method needs the agent of `myelin up`, and was called in that of a single command. */
export function notRunningFault(problem = 'this agent is not running as a service'): NodeError {
  return parameterFault(`${problem}; start it with: myelin up`, { reason: 'not_running' })
}
export function peerFault(message: string): NodeError {
  return new NodeError('NODE_PEER', message, { kind: 'usage' })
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
    : parameterFault(`${method} has no parameter ${JSON.stringify(name.slice(0, 40))}`, {
        reason: 'unknown_parameter',
      })
}
