// A step has attempts and a time limit of its own.
// since: 4a23c4cd

import { log, pause, runJob } from './kit.mjs'

await runJob((job) =>
  job
    .step(
      'call',
      ({ attempt, signal }) => log('attempt', attempt) ?? pause(60_000, 0, { signal }),
      {
        attempts: 2,
        timeLimitMs: 50,
      },
    )
    .catch(({ cause }) => cause.code),
)
