// The bridges at brokers that ask for more than a password.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { mqttBus, natsBus } from '@myelin/bridges'
import { natsLogins } from '@myelin/fixtures/servers/nats-deployments'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { freePort, skipWithoutTool } from '@myelin/testkit'
import { startBroker } from './brokers.ts'

const skip = skipWithoutTool('nats-server')

for (const [name, loginIn] of Object.entries(natsLogins))
  test(`the NATS bridge logs in by ${name}, at the second server of its address`, {
    skip,
  }, async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
    const { settings, query } = loginIn(folder.path)
    await using server = await natsServer(undefined, settings)
    const url = server.url.replace('//', `//127.0.0.1:${await freePort()},`)
    await assert.rejects(natsBus({ url }), {
      code: 'GATEWAY_BRIDGE',
      message: /at 127.*Authorization/,
    })
    await using bus = await natsBus({ url: `${url}?${query}` })
    await bus.publish(['a'], Uint8Array.of(1))
  })

test('both bridges show a client certificate', {
  skip: skip || skipWithoutTool('mosquitto') || skipWithoutTool('openssl'),
}, async () => {
  await using issuer = await natsServer('IP:127.0.0.1')
  const [cert, key, file] = [
    issuer.authority,
    join(issuer.folder, 'key.pem'),
    join(issuer.folder, 'mqtt.conf'),
  ]
  await using nats = await natsServer(
    undefined,
    `tls { cert_file: "${cert}", key_file: "${key}", ca_file: "${cert}", verify: true }`,
  )
  const port = await freePort()
  const lines = [
    ...[`user ${userInfo().username}`, `listener ${port} 127.0.0.1`, 'allow_anonymous true'],
    ...[`cafile ${cert}`, `certfile ${cert}`, `keyfile ${key}`, 'require_certificate true'],
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  await using _mqtt = await startBroker('mosquitto', ['-c', file], port)
  for (const [open, url] of [
    [natsBus, nats.url.replace('nats:', 'tls:')],
    [mqttBus, `mqtts://127.0.0.1:${port}`],
  ] as const) {
    const at = (query: string) => open({ url: `${url}?ca=${cert}${query}`, clock })
    await assert.rejects(at(''), { code: 'GATEWAY_BRIDGE' })
    await assert.rejects(at(`&cert=${cert}&key=hunter2`), {
      message: /^(?!.*hunter2).*key= cannot/,
    })
    await using bus = await at(`&cert=${cert}&key=${key}`)
    await bus.publish(['a'], Uint8Array.of(1))
  }
})
