// A process that attached-workflows.e2e.test.ts kills. Its arguments are `agent` or `worker`, and the home.

import { attachAgent, createAgent } from '@myelin/node'

const [role, home] = process.argv.slice(2)
if (role === 'agent') {
  await createAgent({ name: 'office', home, control: true, listen: [] })
  console.log('ready')
  setInterval(() => {}, 60_000)
} else {
  const { jobs } = await attachAgent({ home })
  let calls = 0
  jobs.work('q', async ({ step }) => {
    await step('first', () => (++calls === 1 ? Promise.reject(new Error('busy')) : 5n))
  })
  jobs.work('killed', async ({ step }) => {
    await step('first', () => 5n)
    await step('second', () => new Promise(() => console.log('in the second step')))
  })
}
