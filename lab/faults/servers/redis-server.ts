// Redis with TLS and a login, set up as the manual asks.

import { synced } from '@myelin/fixtures/servers/servers'
import { runTool } from '@myelin/testkit'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { empty, frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'
import { login, type Troubled } from './troubled.ts'

export async function troubledRedis(cell: Cell, loss?: RegExp): Promise<Troubled> {
  const certificate = certificateOf(cell)
  const server = await ServerProcess.start(cell, {
    program: 'redis-server',
    port: 6379,
    words: (data) => [
      ...['--port', '6380', '--tls-port', '6379', '--bind', '127.0.0.1'],
      ...['--tls-cert-file', certificate.certificateFile, '--tls-key-file', certificate.keyFile],
      ...['--tls-auth-clients', 'no', '--dir', data, '--save', '', ...synced],
      ...['--user', login.user, 'on', `>${login.password}`, '~*', '&*', '+@all'],
    ],
  })
  const ask = async (...words: string[]) =>
    (await runTool('redis-cli', ['-p', '6380', ...words])).stdout
  const troubles: Record<TroubleName, Trouble> = {
    killed: killed(server),
    frozen: frozen(server),
    refusing: {
      begin: async () => {
        await ask('ACL', 'SETUSER', login.user, 'off')
        await ask('CLIENT', 'KILL', 'USER', login.user)
      },
      isReal: async () => (await ask('ACL', 'LOG')).includes(login.user),
      end: () => ask('ACL', 'SETUSER', login.user, 'on'),
      cause: /WRONGPASS|login/,
    },
    full: {
      begin: () => ask('CONFIG', 'SET', 'maxmemory', '1'),
      isReal: async () => (await ask('SET', 'probe', '1')).includes('OOM'),
      end: () => ask('CONFIG', 'SET', 'maxmemory', '0'),
      cause: /maxmemory/,
    },
    slow: slow(server),
    empty: empty(server, loss),
    renewed: renewed(server, certificate),
  }
  const url = `rediss://127.0.0.1:${server.publicPort}`
  return { url, named: /Redis/, trouble: troubles[cell.trouble] }
}
