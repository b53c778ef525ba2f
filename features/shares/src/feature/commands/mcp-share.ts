// myelin mcp share: offers a tool server to peers.

import { existsSync } from 'node:fs'
import { linkedPath, printable, usageError } from '@myelin/command'
import { type Environment, requireProgram } from '@myelin/command/processes'
import { forNetworks, inherited, variableOf } from '@myelin/command/variables'
import { define, lifetime } from './agent-calls.ts'
import { keepSharing, offeredOf, peerOption, repeated, sharingOptions, warn } from './sharing.ts'

export const mcpShare = define({
  name: 'mcp share',
  isService: true,
  runsAgent: true,
  summary: 'Offer an MCP server of this machine to peers.',
  details: [
    'Peers use it with "myelin mcp use". Each connection gets its own process, or with --url its own session. Callers choose neither roots nor variables, but they share the files of the server and the credential behind --url.',
    lifetime,
  ],
  options: {
    to: peerOption,
    ...sharingOptions('mcp'),
    tool: repeated('TOOL', 'Offer only this tool, and no resources or prompts.'),
    root: repeated('DIR', 'A folder that the server gets when it asks for roots.'),
    env: repeated('NAME[=VALUE]', 'A variable for the command; without a value, your own.'),
    url: { kind: 'text', value: 'URL', describes: 'A server that speaks Streamable HTTP.' },
    header: repeated('HEADER', 'A header for --url, as "Name: value". $NAME inserts a variable.'),
  },
  operands: {
    name: { describes: 'The name by which peers know it.' },
    command: {
      describes: 'The server and its arguments, after --.',
      optional: true,
      repeats: true,
    },
  },
  examples: [
    'myelin mcp share notes --to bob -- npx -y @modelcontextprotocol/server-filesystem notes',
    'myelin mcp share search --role worker --tool search --url http://127.0.0.1:8000/mcp',
  ],
  run: async (context) => {
    const { options, operands, environment: own } = context
    const { command } = operands
    const missing = options.root.find((path) => !existsSync(path))
    if (missing !== undefined) throw usageError(`--root: there is no "${printable(missing)}"`)
    // A share that ends with this command stays in the folder in which it was started.
    const pathOf = (path: string) => linkedPath(path, options.store ? own : {})
    const terms = {
      ...offeredOf(operands.name, options),
      roots: options.root.map(pathOf),
      tools: options.tool.length > 0 ? options.tool : undefined,
    }
    if ((options.url === undefined) === (command.length === 0))
      throw usageError('give either a command after --, or --url')
    if (options[options.url === undefined ? 'header' : 'env'].length > 0)
      throw usageError('--env goes with a command, and --header with --url')
    if (options.url !== undefined) {
      const url = URL.parse(options.url)?.href ?? ''
      if (!/^https?:/.test(url)) throw usageError('--url must begin with http:// or https://')
      const headers = Object.fromEntries(options.header.map((line) => headerOf(line, own)))
      return await keepSharing(context, 'share-url', { ...terms, url, headers })
    }
    const names = inherited.filter((name) => own[name] !== undefined)
    const environment = Object.fromEntries(
      [...names, ...options.env].map((one) => variableOf(one, own)),
    )
    requireProgram(command[0] ?? '', environment)
    const left = Object.keys(own).filter((name) => forNetworks.test(name) && !(name in environment))
    if (left.length > 0)
      warn(context.output, [
        `the server does not get ${left.join(', ')}; pass what it needs with --env`,
      ])
    const server = { command, environment, folder: pathOf('.') }
    return await keepSharing(context, 'share-command', { ...terms, ...server })
  },
})

function headerOf(written: string, own: Environment): [string, string] {
  const line = written.replace(
    /\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g,
    (_all, plain?: string, braced?: string) => variableOf(plain ?? braced ?? '', own)[1],
  )
  const [, name, value] = /^([\w-]+):([ -~]+)$/.exec(line.trim()) ?? []
  if (name && value) return [name.toLowerCase(), value.trim()]
  throw usageError('write --header as "Name: value", in printable ASCII')
}
