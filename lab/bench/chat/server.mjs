// One chat server, by Myelin or by the AI SDK's own stream over HTTP, which stores nothing. Its model sends its first token at
// once, and 50 a second after that. It prints its port, and answers /cpu with its processor time in ms.

import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { pipeAgentUIStreamToResponse, ToolLoopAgent } from 'ai'

const [kind, tokens] = process.argv.slice(2)

async function* parts() {
  yield { type: 'text-start', id: 'text' }
  for (let count = 0; count < Number(tokens); count += 1) {
    yield { type: 'text-delta', id: 'text', delta: ` word${count}` }
    await setTimeout(20)
  }
  yield { type: 'text-end', id: 'text' }
  const usage = { inputTokens: {}, outputTokens: {} }
  yield { type: 'finish', finishReason: { unified: 'stop' }, usage }
}

const model = {
  specificationVersion: 'v4',
  provider: 'bench',
  modelId: 'counter',
  supportedUrls: {},
  doStream: async () => ({ stream: ReadableStream.from(parts()) }),
}

async function overMyelin() {
  const { createAgent } = await import('myelin')
  const { serveChat } = await import('myelin/ai-sdk')
  const agent = await createAgent({ home: 'site', listen: ['/ip4/127.0.0.1/tcp/0/ws'] })
  serveChat(agent, { model })
  return async ({ url }, response) => response.end(await agent.invite({ user: url }))
}

function overHttp() {
  const agent = new ToolLoopAgent({ model })
  return async (request, response) => {
    const { messages: uiMessages } = await json(request)
    await pipeAgentUIStreamToResponse({ response, agent, uiMessages })
  }
}

const answer = kind === 'myelin' ? await overMyelin() : overHttp()
const server = createServer((request, response) => {
  if (request.url !== '/cpu') return answer(request, response)
  const { user, system } = process.cpuUsage()
  response.end(String((user + system) / 1000))
}).listen(0, '127.0.0.1', () => console.log(server.address().port))
