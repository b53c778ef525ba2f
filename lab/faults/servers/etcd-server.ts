// etcd with TLS and a login. It is full when it has reached its quota.

import { runTool } from '@myelin/testkit'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { empty, frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'
import { login, type Troubled } from './troubled.ts'

const clients = 'https://127.0.0.1:2379'

export async function troubledEtcd(cell: Cell, loss?: RegExp): Promise<Troubled> {
  const certificate = certificateOf(cell)
  let quotaBytes = 0
  const server = await ServerProcess.start(cell, {
    program: 'etcd',
    port: 2379,
    words: (data) => [
      ...['--data-dir', `${data}/etcd`, '--logger', 'zap', '--bcrypt-cost', '4'],
      ...['--listen-client-urls', clients, '--advertise-client-urls', clients],
      ...['--cert-file', certificate.certificateFile, '--key-file', certificate.keyFile],
      ...['--quota-backend-bytes', `${quotaBytes}`],
    ],
  })
  const ask = async (user: string, words: string) => {
    const place = ['--endpoints', clients, '--cacert', certificate.caFile, '--user', user]
    const patient = ['--command-timeout=30s', '--dial-timeout=30s']
    const run = await runTool('etcdctl', [...place, ...patient, ...words.split(' ')])
    return run.stdout + run.stderr
  }
  const asRoot = (words: string) => ask('root:root', words)
  const own = `${login.user}:${login.password}`
  const addUser = async () => {
    await asRoot(`user add ${own}`)
    await asRoot(`user grant-role ${login.user} root`)
  }
  const setQuota = (bytes: number) => {
    quotaBytes = bytes
    return server.restart()
  }
  for (const words of ['user add root:root', 'user grant-role root root']) await asRoot(words)
  await addUser()
  await asRoot('auth enable')
  const troubles: Record<TroubleName, Trouble> = {
    killed: killed(server),
    frozen: frozen(server),
    refusing: {
      begin: () => asRoot(`user delete ${login.user}`),
      isReal: async () => /authentication failed/.test(await ask(own, 'get probe')),
      end: addUser,
      cause: /authentication failed/,
    },
    full: {
      begin: () => setQuota(1),
      isReal: async () => /database space exceeded/.test(await asRoot('put probe 1')),
      end: () => setQuota(0).then(() => asRoot('alarm disarm')),
      cause: /database space exceeded/,
    },
    slow: slow(server),
    empty: empty(server, loss),
    renewed: renewed(server, certificate),
  }
  const url = `etcds://127.0.0.1:${server.publicPort}`
  return { url, named: /etcd/, trouble: troubles[cell.trouble] }
}
