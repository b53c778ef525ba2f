// People write passwords into settings that take none. Whatever says what is wrong with a configuration must not repeat them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createAgent,
  describeFault,
  loadConfiguration,
  parseJson,
  parseToml,
  parseYaml,
} from '@myelin/node'

const secret = 'hunter2'
/** Longer than what a fault quotes: its end, the at sign, is cut off. */
const long = `${secret}${'x'.repeat(80)}`

const refused: readonly (readonly [path: string, variable: string, value: string])[] = [
  ['relay.engine', 'MYELIN_RELAY__ENGINE', `redis://:${secret}@127.0.0.1:6379`],
  ['relay.engine', 'MYELIN_RELAY__ENGINE', `nats://me:${long}@127.0.0.1:4222`],
  ['relay.engine', 'MYELIN_RELAY__ENGINE', `me:${secret}@127.0.0.1:4222`],
  ['relay.engine', 'MYELIN_RELAY__ENGINE', `nats://127.0.0.1:4222?token=${secret}`],
  ['relay.engineUser', 'MYELIN_RELAY__ENGINE_USER', `me:${secret}`],
  ['relay.enginePasswordFile', 'MYELIN_RELAY__ENGINE_PASSWORD_FILE', `${secret}\n`],
  ['keys.address', 'MYELIN_KEYS__ADDRESS', `https://root:${secret}@vault.example:8200`],
  ['keys.address', 'MYELIN_KEYS__ADDRESS', `https://vault.example:8200?token=${secret}`],
  ['keys.secretFile', 'MYELIN_KEYS__SECRET_FILE', `${secret}\n`],
  ['audit.witnesses', 'MYELIN_AUDIT__WITNESSES', `https://me:${secret}@w.example#w+1a2b3c4d+BA==`],
]

test('a fault names the setting and keeps the password to itself, whatever the source', async () => {
  for (const [path, variable, value] of refused) {
    const [group = '', name = ''] = path.split('.')
    const written = path === 'audit.witnesses' ? [value] : value
    const content = { [group]: { [name]: written } }
    for (const sources of [
      { environment: { [variable]: value } },
      { flags: { [path]: written } },
      { files: [{ name: 'a.toml', content }] },
    ]) {
      const loaded = loadConfiguration(sources)
      assert.ok(!loaded.ok, `${path} takes ${value}`)
      assert.doesNotMatch(JSON.stringify(loaded), /hunter2/)
      assert.match(loaded.faults.map(describeFault).join('\n'), new RegExp(`^${path}: `))
    }
    await assert.rejects(createAgent(content), ({ message }: Error) => !message.includes(secret))
  }
})

test('a fault of the syntax does not quote what stands around it', () => {
  const broken = [
    `{"pin": ${secret}}`,
    `{"engine": "redis://:${secret}@host", pin}`,
    `pin: !${secret}\n`,
    `pin: *${secret}\n`,
    `pin = ${secret}`,
    `"${secret}`,
  ]
  for (const parse of [parseJson, parseToml, parseYaml])
    for (const text of broken) assert.doesNotMatch(JSON.stringify(parse(text)), /detail.*hunter2/)
})
