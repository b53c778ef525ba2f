// A handler branches on plain fields and a built-in class.

import { failing, runJob } from './kit.mjs'

const error = Object.assign(new TypeError('fetch failed'), { status: 402, code: 'E_FUNDS' })
await runJob(
  (job) =>
    job
      .step('charge', failing('charge', error))
      .catch(({ code, cause }) => [
        code,
        cause instanceof TypeError,
        cause.message,
        cause.status,
        cause.code,
      ]),
  { job: { attempts: 1 } },
)
