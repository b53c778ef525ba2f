// Apart from suite.ts, because its import starts the servers to see if they exist, and tests in memory start no program.

import type { TestContext } from 'node:test'
import { brokerScene } from '@myelin/fixtures/jobs/broker-scene'

export async function brokerCast(t: TestContext, url: string) {
  const { submitter, worker } = await brokerScene(t, url)
  return { submitter, manager: submitter, worker, hand: await worker() }
}
