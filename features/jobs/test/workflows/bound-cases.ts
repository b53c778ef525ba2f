// Each bound of steps, messages and children: its value passes, and the next is refused by name.

import assert from 'node:assert/strict'
import type { RunningJob } from '@myelin/node'
import * as limits from '../../src/limits.ts'
import { type Agents, type Cases, range } from './cases.ts'

const runs = new Map<string, number>()
const bounds: Record<string, [limit: number, handler: (job: RunningJob<number>) => unknown]> = {
  '10000 steps': [
    limits.stepsMax,
    ({ input, step }) => Promise.all(range(input).map((at) => step(`${at}`, () => at))),
  ],
  'exceed 8388608 bytes': [
    limits.stepBytesMax,
    async ({ input, step, sleep }) => {
      await step('a', function* () {
        yield 1
        return new Uint8Array(input - 6 - limits.stepPartBytes)
      })
      await sleep('nap', 0)
    },
  ],
  'exceed 67108864 bytes': [
    limits.journalBytesMax / 2 ** 22,
    async ({ input, step }) => {
      for (const at of range(input)) await step(`${at}`, () => new Uint8Array(2 ** 22 - 100))
    },
  ],
  '1000 children': [
    limits.childrenMax,
    ({ input, child, sleep }) =>
      Promise.race([...range(input).map((at) => child(`${at}`, 'unserved')), sleep('nap', 0)]),
  ],
  '16 levels': [
    limits.childDepthMax,
    ({ input, child }) => input > 0 && child('a', 'q', input - 1, { attempts: 1 }),
  ],
  '100 times': [
    limits.freeRetriesMax,
    ({ input, id, retryAfter }) => {
      const count = runs.get(id) ?? 0
      runs.set(id, count + 1)
      return count < input && retryAfter(0)
    },
  ],
}

export const boundCases: Cases = {
  ...Object.fromEntries(
    Object.entries(bounds).map(([words, [limit, handler]]) => [
      `a job is dead beyond the bound that says "${words}"`,
      async ({ jobs, hand }: Agents) => {
        hand.jobs.work('q', handler)
        const run = async (size: number) =>
          await (await jobs.submit('q', size, { attempts: 1 })).result()
        await run(limit)
        await assert.rejects(run(limit + 1), { code: 'JOB_DEAD', message: new RegExp(words) })
      },
    ]),
  ),

  'the inputs of children do not fill the journal': async ({ jobs, hand }) => {
    hand.jobs.work<Uint8Array>('leaf', ({ input }) => input.length)
    hand.jobs.work('q', async ({ child }) => {
      for (const at of range(9)) await child(`${at}`, 'leaf', new Uint8Array(8_000_000))
    })
    await (await jobs.submit('q', 0, { attempts: 1 })).result()
  },

  'messages are bounded in size and number': async ({ jobs }) => {
    const job = await jobs.submit('q')
    await job.send('a', new Uint8Array(limits.messageBytesMax - 3))
    await assert.rejects(job.send('a', new Uint8Array(limits.messageBytesMax - 2)), /64 KiB/)
    await Promise.all(range(limits.messagesMax - 1).map(() => job.send('a')))
    await assert.rejects(job.send('a'), { code: 'JOB_FULL', message: /1000 messages/ })
  },
}
