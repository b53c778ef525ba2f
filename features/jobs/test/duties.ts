// Jobs in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { type Machine, type Use, until } from '@myelin/fixtures/duties'
import { createAgentForTask } from '@myelin/node'

const hour = 3_600_000
/** Each word is a queue with one job. It is delayed, so that no health line asks for a worker. */
const store = (at: Machine, queue: string, keeper?: Machine) =>
  at.call('job-submit', { queue, delayMs: hour, idempotencyKey: queue, at: keeper?.id })
const queuesAt = async (at: Machine) => (await at.call('job-queues', {})).queues

export const uses: readonly Use[] = [
  {
    title: 'Jobs',
    feature: 'jobs',
    play: {
      scene: 'four',
      work: (at, word) => store(at, word),
      read: async (at) => (await queuesAt(at)).map(({ queue }) => queue),
    },
    duties: {
      restart: { says: 'Keeps its jobs.' },
      second: {
        says: 'Commands use the running agent. A program is refused.',
        command: ['job', 'list'],
        prints: /first +delayed/,
        program: async ({ ann }) => {
          await using agent = await createAgentForTask({ home: ann.home })
          await agent.jobs.submit('second')
        },
        refusal: /jobs.*another process/,
      },
      health: {
        says: 'Shows jobs that wait without a worker.',
        check: 'workers',
        provoke: ({ ann }) => ann.call('job-submit', { queue: 'unserved' }),
        cause:
          async ({ ann }) =>
          () =>
            ann.ok('job', 'cancel', '--queue', 'unserved'),
      },
      backup: { says: 'Saves the jobs with their parts and results.' },
      restore: {
        says: 'Jobs that have ended after the backup run again, and later ones are missing.',
        outcome: 'goes on',
        follow: async ({ bob }, printed) => {
          assert.match(printed, /myelin job list/)
          assert.doesNotMatch(await bob.ok('job', 'list'), /later/)
        },
      },
      members: {
        says: 'A new worker takes the jobs that wait.',
        change: async ({ ann, last }) => {
          const { id } = await ann.call('job-submit', { queue: 'echo', input: 'hello' })
          await using _worker = last.start('work', 'echo', '--', '/bin/cat')
          await until(async () => {
            const { value, worker } = await ann.call('job-result', { id, timeoutMs: 1000 })
            assert.deepEqual([value, worker], ['hello', last.id])
          })
        },
      },
      removal: {
        says: 'Cancels the jobs that the peer has submitted here, also with `--keep-memberships`. Those that it runs go to other workers.',
        ends: 'jobs',
        give: ({ ann, last }) => until(() => store(last, 'guest', ann)),
        hasPart: async ({ ann }) =>
          (await queuesAt(ann)).some(({ queue, delayed }) => queue === 'guest' && delayed > 0),
      },
      end: {
        says: 'Refuses while jobs have not ended, and names the command that cancels them. Then it deletes all jobs.',
        refusal: /myelin job cancel --all/,
      },
    },
  },
]
