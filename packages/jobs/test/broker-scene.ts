// Agents whose queues live in a real broker.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { CreateAgentOptions } from '@myelin/node'
import { scene } from './job-scene.ts'

let spaces = 0

/** Each call has a name of its own in the broker, so that tests can share a server. */
export async function brokerScene(
  t: TestContext,
  url: string,
  more: CreateAgentOptions['jobs'] = {},
) {
  const { folder, boot, guestOf } = scene(t)
  spaces += 1
  const space = `test${spaces}`
  const [server, query = ''] = url.split(/(?=\?)/)
  const jobs = { at: `${server}/${space}${query}`, keyFile: join(folder, 'jobs.key'), ...more }
  writeFileSync(jobs.keyFile, `${'5e'.repeat(32)}\n`)
  const submitter = await boot('boss', { jobs })
  const worker = (roles: string[] = ['worker']) => guestOf(submitter, 'hand', { jobs, roles })
  return { folder, space, settings: jobs, boot, submitter, worker }
}
