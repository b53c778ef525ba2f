import { bothWays, codeOf } from './both-ways.ts'

bothWays(
  'a queue is paused, limited, listed and emptied',
  async ({ agent: { jobs } }) => {
    await jobs.pause('mail')
    await jobs.setRateLimit('mail', { starts: 5, periodMs: 1000 })
    const job = await jobs.submit('mail', 'hello', { priority: 2 })
    const [limited] = await jobs.queues()
    const listed = await jobs.list({ queue: 'mail' })
    await jobs.setRateLimit('mail', null)
    await jobs.resume('mail')
    const [free] = await jobs.queues()
    return {
      limited: [limited?.isPaused, limited?.rateLimit, limited?.waiting],
      listed: listed.map(({ id, priority, state }) => [id === job.id, priority, state]),
      free: [free?.isPaused, free?.rateLimit],
      deleted: await jobs.delete({ state: 'waiting' }),
    }
  },
  {
    limited: [true, { starts: 5, periodMs: 1000 }, 1],
    listed: [[true, 2, 'waiting']],
    free: [false, undefined],
    deleted: 1,
  },
)

bothWays(
  'wrong arguments of a queue are refused',
  async ({ agent: { jobs } }) => [
    await codeOf(() => jobs.pause('no name')),
    await codeOf(() => jobs.pause(undefined as never)),
    await codeOf(() => jobs.list({ stat: 'dead' } as never)),
    await codeOf(() => jobs.setRateLimit('mail', undefined as never)),
    await codeOf(() => jobs.setRateLimit('mail', { starts: 0, periodMs: 1000 })),
  ],
  Array(5).fill('JOB_INPUT'),
)
