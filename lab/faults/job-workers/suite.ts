// Runs every trouble with every kind of worker against one store.

import { after, test } from 'node:test'
import { type BrokerKind, sharedServer } from '@myelin/fixtures/jobs/broker-scene'
import { skipWithoutTool } from '@myelin/testkit'
import { bundlePrograms } from '../../../scripts/bundle.ts'
import { type Kind, programs, Stage } from './stage.ts'
import { troubles } from './troubles.ts'

/** Why a kind of worker cannot run here. */
export const skips: Readonly<Record<Kind, string | false>> = {
  TypeScript: skipWithoutTool('ps'),
  Python: skipWithoutTool('ps') || skipWithoutTool('python3'),
  command: skipWithoutTool('ps') || skipWithoutTool('timeout'),
}

/** Without a broker, the submitter keeps the queue in SQLite. */
export async function workerSuite(store?: BrokerKind): Promise<void> {
  const bundle = store?.skip ? '' : await bundlePrograms(programs)
  const broker = store && (await sharedServer(store))
  let stage: Stage | undefined
  const clear = async () => {
    await stage?.[Symbol.asyncDispose]()
    stage = undefined
  }
  after(clear)
  for (const kind of Object.keys(skips) as Kind[])
    for (const { title, kinds, sharesStage, leaseMs, run } of troubles) {
      if (kinds?.includes(kind) === false) continue
      const options = { skip: store?.skip || skips[kind], tags: ['slow'] }
      test(`${store?.name ?? 'SQLite'}, ${kind} worker: ${title}`, options, async (t) => {
        if (!sharesStage || stage?.kind !== kind) await clear()
        stage ??= await new Stage({ kind, bundle, broker, leaseMs }).open()
        try {
          await run(stage)
        } catch (error) {
          t.diagnostic(stage.output)
          await clear()
          throw error
        }
      })
    }
}
