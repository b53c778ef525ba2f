// Errors about the parameters of a control call.

import { NodeError } from '@myelin/base'

export function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text)
}
export function parameterFault(message: string): NodeError {
  return new NodeError('NODE_CONTROL', message, { kind: 'usage' })
}
export function peerFault(message: string): NodeError {
  return new NodeError('NODE_PEER', message, { kind: 'usage' })
}
