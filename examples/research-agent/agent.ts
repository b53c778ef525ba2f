// A worker that plans, researches ten topics in child jobs, waits for approval and answers:
// node agent.ts [TOKEN]

import { createAgent, type RunningJob } from 'myelin'
import { complete } from './model.ts'

const agent = await createAgent({ home: 'worker' })
if (process.argv[2] !== undefined) await agent.join(process.argv[2])

/** Each answer of the model is stored, so no later run pays for it again. */
function ask(job: RunningJob<string>, name: string, prompt: string): Promise<string> {
  return job.step(name, async () => {
    const response = await complete(prompt)
    if (response.status === 429)
      await job.retryAfter(1000 * Number(response.headers.get('retry-after') ?? 60))
    if (!response.ok) throw new Error(`the model has answered with ${response.status}`)
    return await response.text()
  })
}

agent.jobs.work<string>('topic', (job) => ask(job, 'research', `Explain ${job.input}`))

agent.jobs.work<string>('question', async function* (job) {
  const plan = await ask(job, 'plan', `List ten topics for: ${job.input}`)
  const notes = await Promise.all(
    plan.split('\n').map((topic, at) => job.child<string>(`topic ${at}`, 'topic', topic)),
  )
  yield `${notes.join('\n')}\nTo approve these notes: myelin job answer ${job.id} approval yes\n`

  const approval = await job.receive('approval', { timeoutMs: 86_400_000 })
  if (approval?.value !== 'yes') return 'The notes were not approved.'
  return await ask(job, 'answer', `Answer "${job.input}" with: ${notes.join(' ')}`)
})
console.log('working')
