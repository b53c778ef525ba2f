// Grants by contract, against anvil, cast and solcjs.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { useGrants } from '@myelin/authority'
import { systemClock } from '@myelin/base/system'
import { agentRequest, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import {
  bytecode,
  contracts,
  skipWithoutChain as skip,
  testChain,
} from '@myelin/fixtures/servers/test-chain'
import { agentIdOf, MemoryKey } from '@myelin/identity'
import { capabilitiesOf } from '@myelin/identity/x509'
import { runTool, skipWithoutTool } from '@myelin/testkit'

test('solcjs gives the bytecode', { skip: skipWithoutTool('solcjs'), tags: ['slow'] }, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-solc-'))
  copyFileSync(join(contracts, 'Grants.sol'), join(folder.path, 'Grants.sol'))
  await runTool('solcjs', ['--optimize', '--bin', 'Grants.sol'], { cwd: folder.path })
  assert.equal(readFileSync(join(folder.path, 'Grants_sol_Grants.bin'), 'utf8'), bytecode)
})

test('a withdrawn grant is missing from the next certificate', { skip }, async () => {
  await using chain = await testChain()
  const { url, address, send, finalize } = chain
  const [owner = '', stranger = ''] = chain.accounts
  const key = MemoryKey.generate('ed25519')
  const agent = agentIdOf(key.publicKey.slice(-32))
  await send(owner, 'grant(string,uint32)', agent, '0x1b')
  await finalize()
  using authority = await testAuthority()
  const contract = { url, address, chainId: 31337 }
  await assert.rejects(useGrants(authority, { ...contract, chainId: 1 }), /rpc_other_chain/)
  await assert.rejects(
    useGrants(authority, { ...contract, address: owner }),
    /rpc_no_contract.*finalized/,
  )
  await useGrants(authority, contract)
  const first = await authority.issue(agentRequest({ key }))
  assert.ok(first.ok)
  const renew = () => authority.renew(first.value.certificate.serialNumber, key)
  const renewed = async () => {
    const next = await renew()
    return next.ok && capabilitiesOf(next.value.certificate)
  }
  // The issuer may not grant 0x08.
  assert.deepEqual(capabilitiesOf(first.value.certificate), { ok: true, value: 0x13 })
  await send(stranger, 'grant(string,uint32)', agent, '0x40')
  await send(owner, 'withdraw(string,uint32)', agent, '0x02')
  assert.deepEqual(await renewed(), { ok: true, value: 0x13 })
  await finalize()
  assert.deepEqual(await renewed(), { ok: true, value: 0x11 })
  await chain[Symbol.asyncDispose]()
  assert.deepEqual(await renew(), { ok: false, fault: 'grants_unreadable' })
})

test('a server that has stopped following its chain is refused', { skip }, async () => {
  const threeHoursAgo = Math.floor(Date.now() / 1000) - 3 * 3600
  await using chain = await testChain('--timestamp', `${threeHoursAgo}`)
  await chain.finalize()
  using authority = await testAuthority({ clock: systemClock })
  const contract = { url: chain.url, address: chain.address, chainId: 31337 }
  await assert.rejects(useGrants(authority, contract), /rpc_stale/)
  await chain.cast('rpc', 'evm_increaseTime', `${2 * 3600}`)
  await chain.finalize()
  await useGrants(authority, contract)
})

test('grants of the same name in another cluster are not believed', async () => {
  const key = MemoryKey.generate('ed25519')
  const grants = [{ agent: agentIdOf(key.publicKey.slice(-32)), capabilities: 1 }]
  let cluster = 'first'
  using authority = await testAuthority({
    readGrants: async () => ({ cluster, owner: '', grants }),
  })
  await useGrants(authority, { name: 'lab' })
  assert.ok((await authority.issue(agentRequest({ key }))).ok)
  cluster = 'second'
  await useGrants(authority, { name: 'lab' })
  const refused = { ok: false, fault: 'grants_unreadable' }
  assert.deepEqual(await authority.issue(agentRequest({ key })), refused)
})

test('the certificate of a server brings no capability past the list', async () => {
  const key = MemoryKey.generate('ed25519')
  const grants = [{ agent: agentIdOf(key.publicKey.slice(-32)), capabilities: 1 }]
  let isUp = true
  using authority = await testAuthority({
    readGrants: async () => (isUp ? { cluster: 'first', owner: '', grants } : assert.fail()),
  })
  await useGrants(authority, { name: 'lab' })
  // Its key names an agent, which can show it as a server of the neural network protocol.
  const request = { ...agentRequest({ key }), profile: 'server' } as const
  const issued = await authority.issue({ ...request, capabilities: 3 })
  assert.deepEqual(issued.ok && capabilitiesOf(issued.value.certificate), { ok: true, value: 1 })
  isUp = false
  assert.ok((await authority.issue({ ...request, capabilities: undefined })).ok)
})

test('bad answers are refused by name, without the URL', async () => {
  using authority = await testAuthority()
  for (const [body, fault, status = 200] of [
    ['Too Many Requests', 'rpc_rate_limited', 429],
    ['{"error":{"code":-32005,"message":"SECRET"}}', 'rpc_rate_limited'],
    ['{"error":{"code":-32601}}', 'rpc_refused'],
    ['', 'rpc_denied', 401],
    ['<html>', 'rpc_unavailable', 503],
    ['{"result":"0x', 'rpc_malformed'],
    ['{"result":"0x1"}', 'rpc_malformed'],
    [Buffer.alloc(3 * 2 ** 20), 'rpc_unanswered'],
  ] as const) {
    await using server = createServer((_request, response) => response.writeHead(status).end(body))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/SECRET`
    const message = new RegExp(`^(?!.*SECRET).*${fault}`)
    await assert.rejects(useGrants(authority, { url, address: '0x', chainId: 1 }), { message })
  }
})
