// NATS JetStream with TLS and a login. It is full when its account may store no more.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@nats-io/transport-node'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { empty, frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'
import { login, type Troubled } from './troubled.ts'

export async function troubledNats(cell: Cell, loss?: RegExp): Promise<Troubled> {
  const certificate = certificateOf(cell)
  const file = join(cell.folder, 'nats.conf')
  const usual = { password: login.password, bytesMax: -1 }
  const configure = (data: string, { password, bytesMax } = usual) => {
    const users = [{ user: login.user, password }]
    const settings = {
      listen: '127.0.0.1:4222',
      jetstream: { store_dir: data },
      tls: { cert_file: certificate.certificateFile, key_file: certificate.keyFile, timeout: 10 },
      authorization: { timeout: 10 },
      accounts: { swarm: { users, jetstream: { max_file: bytesMax } } },
    }
    writeFileSync(file, JSON.stringify(settings, undefined, 1))
    return ['-c', file]
  }
  const options = { program: 'nats-server', port: 4222, words: configure }
  const server = await ServerProcess.start(cell, options)
  const reload = (changes: Partial<typeof usual>) => {
    configure(server.data, { ...usual, ...changes })
    server.signal('SIGHUP')
  }
  const troubles: Record<TroubleName, Trouble> = {
    killed: killed(server),
    frozen: frozen(server),
    refusing: {
      begin: () => reload({ password: 'another' }),
      isReal: async () => /Authorization Violation/.test(await probe().catch(String)),
      end: () => reload({}),
      cause: /authorization violation/i,
    },
    full: {
      begin: async () => {
        await probe()
        reload({ bytesMax: 1 })
      },
      isReal: async () => /resource limits exceeded/.test(await probe()),
      end: () => reload({}),
      cause: /resource limits exceeded/,
    },
    slow: slow(server),
    empty: empty(server, loss),
    renewed: renewed(server, certificate, true),
  }
  const url = `tls://127.0.0.1:${server.publicPort}`
  return { url, named: /NATS/, trouble: troubles[cell.trouble] }
}

/** Stores a message in a stream of its own, and returns the answer. */
async function probe(): Promise<string> {
  const client = await connect({ servers: '127.0.0.1', user: login.user, pass: login.password })
  try {
    const patient = { timeout: 10_000 }
    await client.request('$JS.API.STREAM.CREATE.probe', JSON.stringify({ name: 'probe' }), patient)
    return (await client.request('probe', 'x', patient)).string()
  } finally {
    await client.close()
  }
}
