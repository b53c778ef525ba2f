// A program on the built package, in JavaScript, because stripping types would count as its start.
//
//   serve HOME                 answers, and prints two join tokens
//   join HOME TOKEN
//   host HOME                  lets programs and commands attach
//   own|attached HOME once     one request
//   own|attached HOME request|mail COUNT

import { attachAgent, createAgent } from 'myelin'
import { paced, question, requireAnswer } from './calls.mjs'

const [way, home, task, count] = process.argv.slice(2)
const roles = ['member']

if (way === 'serve') {
  const agent = await createAgent({ name: 'server', home, listen: ['/ip4/127.0.0.1/tcp/0'] })
  agent.handle('json', ({ payload }) => ({ length: payload.content.length }))
  // A worker calls each peer that connects, which is part of what a script meets.
  agent.jobs.work('count', ({ input }) => input.content.length)
  console.log(await agent.invite({ roles }), await agent.invite({ roles }))
} else if (way === 'host') {
  const agent = await createAgent({ home, control: true })
  await agent.connect('server')
  console.log('ready')
} else {
  await using agent = await (way === 'attached' ? attachAgent({ home }) : createAgent({ home }))
  const request = async () =>
    requireAnswer((await agent.request('server', 'json', question)).payload)
  const mail = () => agent.mail.send('server', 'json', question)
  if (way === 'join') await agent.join(task, { roles })
  else if (task === 'once') await request()
  else await paced({ request, mail }[task], count)
}
