// A handler turns a failed request into a refusal.

import { Refusal } from 'myelin'
import { failing, runJob } from './kit.mjs'

await runJob((job) =>
  job.step('post', failing('post')).catch(() => Promise.reject(new Refusal('bad request'))),
)
