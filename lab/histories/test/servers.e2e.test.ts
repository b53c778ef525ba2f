// The histories of a cluster, on a real etcd and a real NATS.

import { test } from 'node:test'
import { etcdServer, natsServer } from '@myelin/fixtures/servers/servers'
import { skipWithoutTool } from '@myelin/testkit'
import { assertAgreement } from './agreement.ts'

const servers = [
  { of: 'etcd', program: 'etcd', start: etcdServer },
  { of: 'nats', program: 'nats-server', start: natsServer },
] as const

for (const { of, program, start } of servers)
  test(`histories of a cluster in ${of} agree with the model`, {
    skip: skipWithoutTool(program),
  }, async () => {
    await using server = await start()
    const expected = ['calls', 'refused', 'restarts', 'partitions', 'changes'] as const
    await assertAgreement({ of, from: 0, count: 30, url: server.url }, expected)
  })
