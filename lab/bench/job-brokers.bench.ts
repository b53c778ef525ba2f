// The bench "jobs" with Myelin's queue in Redis and in NATS, which sync each write as they do for the rivals.

import { type Bench, defineBench } from './harness.ts'
import { running } from './jobs.bench.ts'

export const bench: Bench = defineBench({
  name: 'job-brokers',
  summary: 'Durable jobs with the queue in Redis or NATS, beside BullMQ and JetStream.',
  open: async (options) => ({
    contests: running(options, ['Redis', 'NATS']),
    [Symbol.asyncDispose]: async () => {},
  }),
})
