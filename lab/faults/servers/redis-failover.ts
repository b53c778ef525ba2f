// The rows of Redis with a replica. The primary is killed or frozen under load, and does not come back.

import {
  asCluster,
  behindOneAddress,
  type Deployment,
  redisCli,
  withSentinels,
} from '@myelin/fixtures/servers/redis-deployments'
import type { Cell } from './cell.ts'
import { jobsScene } from './jobs-scene.ts'
import { mailScene } from './mail-scene.ts'
import type { Row, Trouble } from './row.ts'
import { login, type Troubled } from './troubled.ts'

const forms: Readonly<Record<string, () => Promise<Deployment>>> = {
  'one address': behindOneAddress,
  sentinel: withSentinels,
  cluster: asCluster,
  hosted: async () => {
    const deployment = await behindOneAddress(['--rename-command', 'CONFIG', ''])
    return { ...deployment, url: `${deployment.url}?durability=relaxed` }
  },
}

export const redisFailoverRows: readonly Row[] = Object.entries(forms).flatMap(([form, start]) =>
  Object.entries({ mail: mailScene, jobs: jobsScene }).map(
    ([use, scene]): Row => ({
      server: `redis ${form}`,
      use,
      version: ['redis-server', '--version'],
      only: ['killed', 'frozen'],
      open: async (cell) => scene(cell, await troubled(cell, await start())),
    }),
  ),
)

async function troubled(cell: Cell, deployment: Deployment): Promise<Troubled> {
  const { url, primary, replica, others, takeOver } = deployment
  const rights = ['on', `>${login.password}`, '~*', '&*', '+@all']
  for (const server of [primary, replica, ...others])
    await redisCli(server, 'ACL', 'SETUSER', login.user, ...rights)
  const trouble: Trouble = {
    begin: () => (cell.trouble === 'killed' ? primary.kill() : primary.freeze()),
    failover: takeOver,
    isReal: async () => (await redisCli(replica, 'ROLE')).startsWith('master'),
    // Senders repeat lost mail, which would hide that it was confirmed too early.
    end: () => cell.untruths.push(...[...cell.said].filter((line) => line.includes('has lost'))),
  }
  return { url, named: /Redis/, trouble }
}
