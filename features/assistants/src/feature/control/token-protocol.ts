// The control protocol for the tokens with which assistants connect over HTTP.

import { optional, text } from '@myelin/base/check'
import { type MethodDeclarations, type MethodsOf, objectOf } from '@myelin/feature/methods'

/** An assistant that may connect over HTTP. */
export interface ControlMcpToken {
  readonly name: string
  readonly client: string
  readonly project: string
  readonly createdMs: number
}

export const tokenMethods = {
  'mcp-tokens': {
    describes: 'Lists the assistants that may connect over HTTP.',
    params: {},
    result: objectOf<{ readonly tokens: readonly ControlMcpToken[] }>(),
  },
  'mcp-token-create': {
    describes:
      'Creates the token of an assistant, and replaces an earlier one. It is never shown again.',
    params: { name: text(64), client: optional(text(64)), project: optional(text(200)) },
    result: objectOf<{ readonly name: string; readonly url: string; readonly token: string }>(),
  },
  'mcp-token-remove': {
    describes: 'Deletes the token of an assistant.',
    params: { name: text(64) },
    result: objectOf<{ readonly wasThere: boolean }>(),
  },
} as const satisfies MethodDeclarations

export type TokenMethods = MethodsOf<typeof tokenMethods>
