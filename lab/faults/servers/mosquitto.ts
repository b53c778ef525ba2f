// Mosquitto with TLS, logins and stored sessions, behind the MQTT bridge. A piece of work is a message in
// each direction. It is full when its disk is.

import { execFileSync } from 'node:child_process'
import { statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock as clock } from '@myelin/base/system'
import { mqttBus } from '@myelin/bridges'
import { eventually } from '@myelin/testkit'
import { connectAsync } from 'mqtt'
import { bridged } from './bridge-scene.ts'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { empty, frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Row, Scene, Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'
import { login } from './troubled.ts'

export const mosquittoBridge: Row = {
  server: 'mosquitto',
  use: 'bridge',
  version: ['mosquitto', '-h'],
  open,
}

async function open(cell: Cell): Promise<Scene> {
  const certificate = certificateOf(cell)
  const [file, passwords] = [join(cell.folder, 'mosquitto.conf'), join(cell.folder, 'passwords')]
  const admit = (password: string) => {
    writeFileSync(passwords, `device:${login.password}\n${login.user}:${password}\n`, {
      mode: 0o600,
    })
    execFileSync('mosquitto_passwd', ['-U', passwords])
  }
  admit(login.password)
  const words = (data: string) => {
    const settings = [
      ...['user root', `password_file ${passwords}`, 'listener 8883 127.0.0.1'],
      ...[`certfile ${certificate.certificateFile}`, `keyfile ${certificate.keyFile}`],
      ...['persistence true', `persistence_location ${data}/`],
      ...['autosave_on_changes true', 'autosave_interval 1'],
    ]
    writeFileSync(file, `${settings.join('\n')}\n`)
    return ['-c', file]
  }
  const server = await ServerProcess.start(cell, { program: 'mosquitto', port: 8883, words })
  const restartWith = (password: string) => {
    admit(password)
    return server.restart()
  }
  const troubles: Record<TroubleName, Trouble> = {
    killed: killed(server),
    frozen: frozen(server),
    refusing: {
      begin: () => restartWith('another'),
      isReal: () => /not authori[sz]ed/.test(server.log),
      end: () => restartWith(login.password),
      cause: /Not authorized/,
    },
    full: {
      // Each save would free the room of the one before, so another file takes that.
      begin: async () => {
        server.signal('SIGSTOP')
        await eventually(() => server.isFrozen)
        server.wipe()
        writeFileSync(join(server.data, 'filler'), Buffer.alloc(4096))
        server.setDiskFull(true)
        server.signal('SIGCONT')
      },
      isReal: () => statfsSync(server.data).bavail === 0,
      end: () => server.setDiskFull(false),
    },
    slow: slow(server),
    empty: empty(server, /lost the session/),
    renewed: renewed(server, certificate),
  }
  const { handled, send } = await bridged(cell, `mqtts://127.0.0.1:${server.publicPort}`, (given) =>
    mqttBus({ ...given, clock, clientId: 'bridge' }),
  )
  const device = await connectAsync(`mqtts://127.0.0.1:${server.port}`, {
    protocolVersion: 5,
    username: 'device',
    password: login.password,
    clientId: 'device',
    clean: false,
    properties: { sessionExpiryInterval: 3600 },
  })
  const heard = new Set<string>()
  device.on('error', () => {}).on('message', (_topic, payload) => void heard.add(`${payload}`))
  await device.subscribeAsync('myelin/from/#', { qos: 1 })
  return {
    named: /MQTT broker/,
    trouble: troubles[cell.trouble],
    work: (id) =>
      Promise.all([send(id), device.publishAsync('myelin/to/bob/data', id, { qos: 1 })]),
    missing: (ids) => ids.filter((id) => !heard.has(id) || !handled.has(id)),
  }
}
