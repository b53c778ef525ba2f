// The limits of the local server.

import { kib } from '@myelin/base'

/** Open connections of browsers and MCP clients. Each assistant that waits for letters holds one. */
export const localConnectionsMax = 1024
/** How long a request may take to arrive, in ms. */
export const localRequestMs = 10_000
/** The body of one request. A letter with the longest text fits, also if JSON escapes much of it. */
export const localBodyBytesMax = 1024 * kib
/** How long after its last call an assistant counts as away, in ms. */
export const mcpIdleMs = 5 * 60_000
