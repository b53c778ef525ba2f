// The control protocol for the tokens with which assistants connect over HTTP.

import { checks, type Schema } from '@myelin/wire'

/** An assistant that may connect over HTTP. */
export interface ControlMcpToken {
  readonly name: string
  readonly client: string
  readonly project: string
  readonly createdMs: number
}

export interface TokenMethods {
  'mcp-tokens': {
    params: Record<never, never>
    result: { readonly tokens: readonly ControlMcpToken[] }
  }
  /** Creates the token of an assistant, in place of an earlier one. It is never shown again. */
  'mcp-token-create': {
    params: { readonly name: string; readonly client?: string; readonly project?: string }
    result: { readonly name: string; readonly url: string; readonly token: string }
  }
  'mcp-token-remove': {
    params: { readonly name: string }
    result: { readonly wasThere: boolean }
  }
}

const { optional, text } = checks

export const tokenSchemas: {
  readonly [Method in keyof TokenMethods]: Schema<TokenMethods[Method]['params']>
} = {
  'mcp-tokens': {},
  'mcp-token-create': { name: text(64), client: optional(text(64)), project: optional(text(200)) },
  'mcp-token-remove': { name: text(64) },
}
