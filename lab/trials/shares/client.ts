// The official client in TypeScript. It takes a plan as JSON, and prints all that a server answers and asks.

import type { Loose } from '@myelin/fixtures/shares/line-client'
import { sdk } from '@myelin/fixtures/shares/mcp-programs'

const { command, calls, roots, long } = JSON.parse(process.argv[2] ?? '')
const seen: unknown[] = []
const capabilities = { sampling: {}, elicitation: {}, roots: { listChanged: true } }
const client = new (sdk('client').Client)(
  { name: 'test', version: '1' },
  { capabilities, versionNegotiation: { mode: 'auto' } },
)
const answers = {
  'sampling/createMessage': {
    role: 'assistant',
    model: 'test',
    content: { type: 'text', text: 'Paris' },
  },
  'elicitation/create': { action: 'accept', content: { name: 'Ada', ok: true, color: 'red' } },
}
for (const [method, answer] of Object.entries(answers))
  client.setRequestHandler(method, ({ params }: Loose) => seen.push(params) && answer)
client.setRequestHandler('roots/list', () => ({ roots }))
const server = { command: command[0], args: command.slice(1) }
await client.connect(new (sdk('client/stdio').StdioClientTransport)(server))

const revision = client.getNegotiatedProtocolVersion()
if (revision < '2026') await client.sendRootsListChanged()
seen.push(revision, client.getServerVersion(), client.getInstructions(), await client.listTools())
if (client.getServerCapabilities().resources) {
  const [{ resources }, { prompts }] = [await client.listResources(), await client.listPrompts()]
  seen.push(resources, await client.readResource({ uri: resources[0].uri }))
  seen.push(prompts, await client.getPrompt({ name: prompts[0].name }))
}
for (const [name, given] of calls)
  seen.push(await client.callTool({ name, arguments: given }).catch(String))
if (long !== undefined) {
  const stop = new AbortController()
  const onprogress = (progress: unknown): void => {
    seen.push(progress)
    stop.abort('enough')
  }
  const options = { signal: stop.signal, onprogress }
  seen.push(await client.callTool({ name: long[0], arguments: long[1] }, options).catch(String))
}
await client.close()
console.log(JSON.stringify(seen))
