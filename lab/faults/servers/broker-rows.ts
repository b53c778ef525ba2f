// The rows of the brokers and stores: each server with each use that Myelin has for it.

import { clusterScene } from './cluster-scene.ts'
import { troubledEtcd } from './etcd-server.ts'
import { jobsScene } from './jobs-scene.ts'
import { mailScene } from './mail-scene.ts'
import { troubledNats } from './nats-server.ts'
import { troubledRedis } from './redis-server.ts'
import type { Row } from './row.ts'

const servers = {
  nats: { start: troubledNats, program: 'nats-server' },
  redis: { start: troubledRedis, program: 'redis-server' },
  etcd: { start: troubledEtcd, program: 'etcd' },
}

/** The sender of mail still has it, so none may be lost. */
const uses = {
  mail: { scene: mailScene, loss: undefined },
  cluster: { scene: clusterScene, loss: /has lost/ },
  jobs: { scene: jobsScene, loss: /has lost/ },
}

export const brokerRows: readonly Row[] = [
  rowOf('nats', 'mail'),
  rowOf('nats', 'cluster'),
  rowOf('nats', 'jobs'),
  rowOf('redis', 'mail'),
  rowOf('redis', 'jobs'),
  rowOf('etcd', 'cluster'),
]

function rowOf(server: keyof typeof servers, use: keyof typeof uses): Row {
  const [{ start, program }, { scene, loss }] = [servers[server], uses[use]]
  return {
    server,
    use,
    version: [program, '--version'],
    open: async (cell) => scene(cell, await start(cell, loss)),
  }
}
