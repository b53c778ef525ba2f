// The process behind `myelin mcp`: it finds out who the assistant is and where its agent listens.

import { ancestors, callerOf } from './ancestors.ts'
import type { AssistantsCommandHost } from './command-host.ts'
import { reachHost } from './host-agent.ts'
import { bridge } from './stdio-bridge.ts'

export interface StdioServerOptions {
  readonly host: AssistantsCommandHost
  readonly name: string | undefined
  readonly client: string | undefined
  readonly home: string | undefined
  readonly environment: Readonly<Record<string, string | undefined>>
  note(problem: string): void
}

/** Resolves when the client has closed the connection. */
export async function serveAssistant(options: StdioServerOptions): Promise<void> {
  const { host, environment, home, note } = options
  const client = options.client ?? environment.MYELIN_CLIENT ?? 'mcp'
  const folder = process.cwd()
  const project = environment.MYELIN_PROJECT
  const name = options.name ?? environment.MYELIN_ASSISTANT
  const caller = callerOf(ancestors(), process.argv.slice(2))
  const newcomer = {
    client,
    version: await host.version(),
    hasChannel: hasChannel(caller?.command, environment),
    ...(name && { name }),
    ...(caller && { process: caller.pid }),
  }
  await bridge({
    input: process.stdin,
    output: process.stdout,
    join: async () => {
      const params = { ...newcomer, folder, session: process.pid, ...(project && { project }) }
      const reached = await reachHost(host, { home, environment })
      return (await host.openCall(reached, { method: 'assistant-mcp', params })).socket
    },
    note,
  })
}

/**
 * Whether the client takes events of this server into its session, which it was told on its command
 * line. A client that drops them would lose the only announcement of a letter.
 */
function hasChannel(
  command = '',
  { MYELIN_CHANNEL: wished }: StdioServerOptions['environment'],
): boolean {
  if (wished !== undefined && wished !== '') return wished !== '0'
  return /\s--(?:dangerously-load-development-)?channels\b/.test(command)
}
