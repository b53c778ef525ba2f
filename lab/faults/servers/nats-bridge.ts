// Core NATS with TLS and a login, behind the NATS bridge. A piece of work is a message of a peer, which the
// server's trace must show, and a request of a program. It is full when it takes no more subscriptions.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { natsBus } from '@myelin/bridges'
import { connect } from '@nats-io/transport-node'
import { bridged } from './bridge-scene.ts'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { empty, frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Row, Scene, Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'
import { login } from './troubled.ts'

export const natsBridge: Row = {
  server: 'nats',
  use: 'bridge',
  version: ['nats-server', '--version'],
  open,
}

async function open(cell: Cell): Promise<Scene> {
  const certificate = certificateOf(cell)
  const file = join(cell.folder, 'nats.conf')
  let changes = {}
  const words = () => {
    const settings = {
      listen: '127.0.0.1:4222',
      trace: true,
      tls: { cert_file: certificate.certificateFile, key_file: certificate.keyFile, timeout: 10 },
      authorization: { ...login, timeout: 10 },
    }
    writeFileSync(file, JSON.stringify({ ...settings, ...changes }, undefined, 1))
    return ['-c', file]
  }
  const server = await ServerProcess.start(cell, { program: 'nats-server', port: 4222, words })
  const restartWith = (settings: object) => {
    changes = settings
    return server.restart()
  }
  const changed = (settings: object, cause: RegExp): Trouble => ({
    begin: () => restartWith(settings),
    isReal: () => cause.test(server.log),
    end: () => restartWith({}),
    cause,
  })
  const troubles: Record<TroubleName, Trouble> = {
    killed: killed(server),
    frozen: frozen(server),
    refusing: changed(
      { authorization: { ...login, password: 'other' } },
      /authorization violation/i,
    ),
    full: changed({ max_subscriptions: 1 }, /maximum subscriptions exceeded/i),
    slow: slow(server),
    empty: empty(server),
    renewed: renewed(server, certificate, true),
  }
  const { handled, send } = await bridged(cell, `tls://127.0.0.1:${server.publicPort}`, natsBus)
  return {
    named: /NATS server/,
    trouble: troubles[cell.trouble],
    work: async (id) => {
      await send(`from ${id}.`)
      await ask(id)
    },
    missing: (ids) => ids.filter((id) => !server.log.includes(`from ${id}.`) || !handled.has(id)),
  }
}

async function ask(id: string): Promise<void> {
  const { user, password: pass } = login
  const program = await connect({ servers: '127.0.0.1', user, pass, reconnect: false })
  try {
    const answer = await program.request('myelin.to.bob.data', id, { timeout: 15_000 })
    if (answer.string() !== id) throw new Error(answer.headers?.get('Nats-Service-Error'))
  } finally {
    await program.close()
  }
}
