// The agents of the workflow suite, each used through `attachAgent`.

import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { silentLogger } from '@myelin/base'
import { scene } from '@myelin/fixtures/jobs/job-scene'
import { attachAgent, type CreateAgentOptions, type NodeAgent } from '@myelin/node'

/** Starts agents that have joined `host`. The `jobs` of each are those of an attached program. */
export function attachedGuests(t: TestContext, host: NodeAgent, jobs: CreateAgentOptions['jobs']) {
  const programs = new AsyncDisposableStack()
  t.after(() => programs.disposeAsync())
  const { guestOf, folder } = scene(t)
  let count = 0
  return async (name: string, roles: string[]): Promise<NodeAgent> => {
    const home = join(folder, `${name}-${++count}`)
    const agent = await guestOf(host, name, { ...(jobs && { jobs }), roles, home, control: true })
    const program = programs.use(await attachAgent({ home, logger: silentLogger }))
    const member = (key: string | symbol) => {
      const value = Reflect.get(key === 'jobs' ? program : agent, key)
      return typeof value === 'function' ? value.bind(agent) : value
    }
    return new Proxy({} as NodeAgent, { get: (_, key) => member(key) })
  }
}

export async function attachedCast(t: TestContext) {
  const keeper = await scene(t).boot('hub')
  const guest = attachedGuests(t, keeper, { at: keeper.id })
  return {
    manager: keeper,
    worker: (roles = ['worker']) => guest('hand', roles),
    submitter: await guest('boss', ['coordinator']),
    hand: await guest('hand', ['worker', 'coordinator']),
  }
}
