// The network as MCP resources: peers, topology and events. They are JSON, for programs that show
// or check them. Peers choose their names, and a client may show them to its model, so all texts are
// plain lines.

import type { McpServer } from '@modelcontextprotocol/server'
import { plainLine } from '../../plain-text.ts'

import type { NetworkView } from './network-view.ts'

const resources = {
  peers: 'The agents that this one knows and is connected to.',
  topology: 'Which agents are connected with each other.',
  events: 'What has happened in the network: agents that came, left, joined or were refused.',
} as const satisfies Record<keyof NetworkView, string>

export function addNetworkResources(server: McpServer, view: NetworkView): void {
  for (const [name, description] of Object.entries(resources)) {
    const uri = `myelin://network/${name}`
    const config = { description, mimeType: 'application/json' }
    server.registerResource(name, uri, config, async () => {
      const value = await view[name as keyof NetworkView]()
      const text = JSON.stringify(value, (_key, one: unknown) =>
        typeof one === 'string' ? plainLine(one) : one,
      )
      return { contents: [{ uri, mimeType: 'application/json', text }] }
    })
  }
}
