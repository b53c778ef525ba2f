// The site's server: it gives pages their tokens, and answers their conversations.

import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { tool } from 'ai'
import { createAgent } from 'myelin'
import { jobTool, serveChat } from 'myelin/ai-sdk'
import { z } from 'zod'
import { model } from './model.js'

const agent = await createAgent({
  home: 'site',
  control: true,
  listen: ['/ip4/127.0.0.1/tcp/4682/ws', '/ip4/0.0.0.0/tcp/4001'],
  websocket: { origins: ['http://localhost:5173'] },
})
const review = jobTool(agent, 'review', { description: 'Ask the reviewer.' })
const publish = tool({
  description: 'Publish a text.',
  inputSchema: z.object({ text: z.string() }),
  execute: ({ text }) => {
    console.log(`published: ${text}`)
    return 'published'
  },
})
serveChat(agent, { model, tools: { review, publish }, toolApproval: { publish: 'user-approval' } })

createServer(async (request, response) => {
  // A random cookie stands in for your login.
  const user = /\buser=([\da-f-]{36})/.exec(request.headers.cookie ?? '')?.[1] ?? randomUUID()
  response.setHeader('set-cookie', `user=${user}; HttpOnly; SameSite=Strict; Max-Age=31536000`)
  response.end(await agent.invite({ user }))
}).listen(8080, '127.0.0.1', () => console.log('serving'))
