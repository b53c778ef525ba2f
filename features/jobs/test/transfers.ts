// Jobs in the link matrix (design/evidence/networks.md#link-matrix).

import { split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'job-input',
    feature: 'jobs',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.jobs.work<Uint8Array>('take', async ({ input }) => receive(input))
        await (await ann.jobs.submit('take', payload)).result()
      })
    },
  },
  {
    name: 'job-result',
    feature: 'jobs',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.jobs.work('make', async () => payload)
        receive((await (await ann.jobs.submit('make', 1)).result()) as Uint8Array)
      })
    },
  },
  {
    name: 'job-output',
    feature: 'jobs',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.jobs.work('pour', async function* () {
          yield* split(payload, 16_000)
        })
        for await (const part of await ann.jobs.submit('pour', 1)) receive(part as Uint8Array)
      })
    },
  },
]
