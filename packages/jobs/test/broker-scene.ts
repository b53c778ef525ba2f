// Agents whose queues live in a real broker.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, type TestContext } from 'node:test'
import type { CreateAgentOptions } from '@myelin/node'
import { skipWithoutTool } from '@myelin/testkit'
import { natsServer, redisServer, type Server } from '../../engines/test/servers.ts'
import { scene } from './job-scene.ts'

let spaces = 0

/** Each call has a name of its own in the broker, so that tests can share a server. */
export async function brokerScene(t: TestContext, url: string) {
  const { folder, boot, guestOf } = scene(t)
  spaces += 1
  const space = `test${spaces}`
  const [server, query = ''] = url.split(/(?=\?)/)
  const jobs = { at: `${server}/${space}${query}`, keyFile: join(folder, 'jobs.key') }
  writeFileSync(jobs.keyFile, `${'5e'.repeat(32)}\n`)
  const submitter = await boot('boss', { jobs })
  const worker = (roles: string[] = ['worker'], own: CreateAgentOptions['jobs'] = {}) =>
    guestOf(submitter, 'hand', { jobs: { ...jobs, ...own }, roles })
  return { folder, space, settings: jobs, boot, submitter, worker }
}

export interface BrokerKind {
  readonly name: 'Redis' | 'NATS'
  readonly skip: ReturnType<typeof skipWithoutTool>
  start(): Promise<Server>
}

export const redis: BrokerKind = {
  name: 'Redis',
  skip: skipWithoutTool('redis-server'),
  start: () => redisServer(),
}
export const nats: BrokerKind = {
  name: 'NATS',
  skip: skipWithoutTool('nats-server'),
  start: () => natsServer(),
}

/** One server for all tests of a file. */
export async function sharedServer({ skip, start }: BrokerKind): Promise<Server> {
  const server = skip ? undefined : await start()
  after(() => server?.[Symbol.asyncDispose]())
  return server as Server
}
