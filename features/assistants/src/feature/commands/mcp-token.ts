// myelin mcp token: lets an assistant connect over HTTP, if its client cannot start "myelin mcp".

import { statSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import type { DefineCommand } from '@myelin/command'
import { CliError, defineCommand, usageError } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import type { TokenMethods } from '../control/token-protocol.ts'

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const mcpToken = define({
  name: 'mcp token',
  summary: 'Create a token with which an assistant connects over HTTP.',
  details: [
    'Use it for clients that take the URL of an MCP server. Each assistant needs a token of its own. A new token for the same name replaces the old one. Without --name, the command lists the assistants that have a token.',
    'The server answers only programs on this machine.',
  ],
  options: {
    name: { kind: 'text', value: 'NAME', describes: 'Name of the assistant.' },
    client: {
      kind: 'text',
      value: 'CLIENT',
      describes: 'The program that the assistant runs in (default: mcp).',
    },
    project: {
      kind: 'text',
      value: 'PROJECT',
      describes: 'The folder in which it works, such as . or ~/shop, or the name of its project.',
    },
    remove: { kind: 'flag', describes: 'Remove the token, so that it no longer works.' },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Use the running agent in this folder instead of the one of this machine.',
    },
  },
  examples: [
    'myelin mcp token --name reviewer --client cursor --project .',
    'myelin mcp token --name reviewer --remove',
    'myelin mcp token',
  ],
  run: async ({ host, options, environment, output, signal }) => {
    const { name, client, remove, home } = options
    const project = projectOf(options.project)
    if (name === undefined && remove) throw usageError('--remove needs --name')
    const { connectHost } = await import('../client/host-agent.ts')
    await using control = await connectHost<TokenMethods>(host, { home, environment })
    if (name === undefined) {
      const found = await control.call('mcp-tokens', {}, { signal })
      output.result(found, () =>
        found.tokens.length === 0
          ? ['no assistant has a token']
          : found.tokens.map((one) => one.name),
      )
    } else if (remove) {
      const found = await control.call('mcp-token-remove', { name }, { signal })
      if (!found.wasThere)
        throw new CliError('CLI_INPUT', `${name} has no token; see them with: myelin mcp token`)
      output.result(found, () => [`removed the token of ${name}`])
    } else {
      const newcomer = { name, ...(client && { client }), ...(project && { project }) }
      const created = await control.call('mcp-token-create', newcomer, { signal })
      output.result(created, () => [
        `URL:     ${created.url}`,
        `Header:  Authorization: Bearer ${created.token}`,
      ])
    }
    return 0
  },
})

/** The agent takes an absolute path for a folder. A word such as `shop` or `acme/shop` is a name. */
function projectOf(written: string | undefined): string | undefined {
  if (written === undefined) return undefined
  const isFolder = statSync(written, { throwIfNoEntry: false })?.isDirectory() ?? false
  const isPath = isAbsolute(written) || /^\.\.?(?:[\\/]|$)/.test(written)
  if (isPath && !isFolder) throw usageError(`--project: there is no folder ${written}`)
  return isPath || (isFolder && /[\\/]/.test(written)) ? resolve(written) : written
}
