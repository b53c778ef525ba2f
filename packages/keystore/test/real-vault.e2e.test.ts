// Keys in a real Vault: its development server, which keeps everything in memory.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { tmpdir } from 'node:os'
import { after, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { vaultKeys } from '@myelin/keystore/vault'
import {
  eventually,
  freePort,
  keyProviderCompliance,
  patientMs,
  skipWithoutTool,
} from '@myelin/testkit'

const skip = skipWithoutTool('vault')
const address = skip === false ? await startVault() : ''

// Without one, the test below says so for all.
if (skip === false)
  keyProviderCompliance({
    test: (title, body) => test(title, body),
    name: 'Vault',
    algorithms: ['ed25519', 'ecdsa-p256', 'ecdsa-p384', 'rsa-2048'],
    open: () => vaultKeys({ address, token: () => 'root' }),
  })

test('a token that nobody uses for longer than it would live is valid on', { skip }, async () => {
  // Vault counts in whole seconds.
  const ttlMs = 1000 * patientMs(2)
  const wishes = { ttl: `${ttlMs / 1000}s`, renewable: true }
  const { auth } = (await call('auth/token/create', wishes)) as { auth: { client_token: string } }
  const given = [auth.client_token]
  const token = () => given.shift() ?? assert.fail('the token was lost')
  await using keys = await vaultKeys({ address, token })
  const key = await keys.generate('idle', 'ed25519')
  await sleep(2 * ttlMs)
  assert.equal((await key.sign(new Uint8Array(3))).length, 64)
})

async function startVault(): Promise<string> {
  const port = await freePort()
  const flags = ['-dev', '-dev-root-token-id=root', '-dev-no-store-token']
  const words = ['server', ...flags, `-dev-listen-address=127.0.0.1:${port}`]
  const env = { ...process.env, HOME: tmpdir() }
  const child: ChildProcess = spawn('vault', words, { stdio: 'ignore', env })
  const end = () => void child.kill('SIGKILL')
  process.once('exit', end)
  after(end)
  const url = `http://127.0.0.1:${port}`
  const isReady = () =>
    fetch(`${url}/v1/sys/health`).then(
      ({ ok }) => ok,
      () => false,
    )
  await eventually(() => isReady())
  await call('sys/mounts/transit', { type: 'transit' }, url)
  return url
}

async function call(path: string, body: object, url = address): Promise<unknown> {
  const headers = { 'X-Vault-Token': 'root' }
  const answer = await fetch(`${url}/v1/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  })
  return answer.status === 204 ? undefined : await answer.json()
}
