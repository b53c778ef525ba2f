// Agents of pages in this process, which has WebSocket, Web Locks and BroadcastChannel as a browser does.

import 'fake-indexeddb/auto'
import type { TestContext } from 'node:test'
import { type CreateAgentOptions, createAgent as createNodeAgent } from '@myelin/node'
import { createAgent } from '../src/index.ts'

export async function openDesk(
  t: TestContext,
  options: CreateAgentOptions = {},
): ReturnType<typeof createNodeAgent> {
  const listen = ['/ip4/127.0.0.1/tcp/0/ws']
  const desk = await createNodeAgent({ name: 'desk', listen, ...options })
  t.after(() => desk.close({ drainMs: 0 }))
  return desk
}

/** Returns a `createAgent` whose agents end with the test. */
export function pagesOf(t: TestContext): typeof createAgent {
  return async (options) => {
    const page = await createAgent(options)
    t.after(() => page.close({ drainMs: 0 }))
    return page
  }
}
