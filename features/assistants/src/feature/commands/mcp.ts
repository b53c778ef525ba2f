// myelin mcp: the server for AI agents that speak MCP, over the standard input and output.

import type { DefineCommand } from '@myelin/command'
import { defineCommand } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const mcp = define({
  name: 'mcp',
  isService: true,
  summary: 'Let a coding agent take part, as an MCP server.',
  details: [
    'The client starts this command; "myelin connect" configures it. The assistant gets a key and an address that stay the same each time it starts in the same folder.',
    'Letters travel through the agent of this machine, which is started if it is not running.',
  ],
  options: {
    name: {
      kind: 'text',
      value: 'NAME',
      describes: 'Name of the assistant (default: MYELIN_ASSISTANT, or its program and folder).',
    },
    client: {
      kind: 'text',
      value: 'CLIENT',
      describes: 'The program that the assistant runs in, such as claude (default: as it says).',
    },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Use the running agent in this folder instead of the one of this machine.',
    },
  },
  examples: ['myelin mcp', 'myelin mcp --name reviewer --client claude'],
  run: async ({ host, options, environment, output }) => {
    const { serveAssistant } = await import('../client/stdio-server.ts')
    await serveAssistant({ ...options, host, environment, note: (problem) => output.note(problem) })
    return 0
  },
})
