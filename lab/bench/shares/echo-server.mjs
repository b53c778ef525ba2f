// A tool server with one tool, made with the SDK in the folder that the first argument names. With a
// second argument it speaks Streamable HTTP, and prints its port.

import { createServer } from 'node:http'
import { createRequire } from 'node:module'

const [, , folder, isHttp] = process.argv
const load = createRequire(`${folder}/package.json`)
const { z } = load('zod')
const server = new (load('@modelcontextprotocol/server').McpServer)({ name: 'echo', version: '1' })
server.registerTool('echo', { inputSchema: z.object({ text: z.string() }) }, ({ text }) => ({
  content: [{ type: 'text', text }],
}))

if (isHttp) {
  const { NodeStreamableHTTPServerTransport: Transport } = load('@modelcontextprotocol/node')
  const transport = new Transport({ sessionIdGenerator: () => crypto.randomUUID() })
  await server.connect(transport)
  const http = createServer((request, response) => transport.handleRequest(request, response))
  http.listen(0, '127.0.0.1', () => console.log(`${http.address().port}`))
} else await server.connect(new (load('@modelcontextprotocol/server/stdio').StdioServerTransport)())
