// What an agent remembers of the domains that it has called.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { base64urlEncode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { encodeDarkName } from '@myelin/dark/names'
import { folderOf } from '@myelin/fixtures/folders'
import { type AgentId, AgentKeys } from '@myelin/identity'
import {
  confirmRestore,
  createAgent,
  localControl,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { darkAddress } from '@myelin/transport/hidden-address'
import type { AgentDark } from '../../src/feature/agent-dark.ts'
import { calledNamesPath } from '../../src/feature/store-names.ts'
import { lastingSwarm } from './lasting-swarm.ts'

const slow = { tags: ['slow'] }

for (const kind of ['public', 'private', 'public, from version 0.3'])
  test(`waiting mail reaches a domain after a restart of its sender: ${kind}`, slow, async () => {
    const { simulation, agent, complete, stop, start, open } = await lastingSwarm(1)
    const arrived: unknown[] = []
    const options = {
      isPrivate: kind === 'private',
      prepare: (one: Pick<NodeAgent, 'handle'>) =>
        void one.handle('json', ({ payload }) => void arrived.push(payload)),
    }
    const shop = await open('fay', options)
    const address = shop.isPrivate ? await complete(shop.invite('ann')) : shop.address
    await stop('fay')
    await complete(agent('ann').mail.send(address, 'json', 'order', { receipt: 'none' }))
    await stop('ann')
    if (kind.endsWith('0.3')) await complete(simulation.host('ann').store.delete(calledNamesPath))
    await start('ann')
    await start('fay')
    await open('fay', options)
    assert.ok(await simulation.until(() => arrived.length > 0, 300_000))
    assert.deepEqual(arrived, ['order'])
  })

test('a domain remembers another that it has written to by its id', slow, async () => {
  const { complete, stop, start, open } = await lastingSwarm(2)
  const [shop, me] = [await open('fay'), await open('ann', { name: 'me' })]
  await complete(me.agent.request(shop.address, 'echo', Uint8Array.of(1)))
  await complete(shop.agent.mail.send(me.agent.id, 'json', 'thanks'))
  await stop('fay')
  await start('fay')
  const again = await open('fay')
  await complete(again.agent.request(me.agent.id, 'echo', Uint8Array.of(1)))
})

function privateName(publicKey = AgentKeys.generate(systemRandom).publicKey) {
  const callerKey = systemRandom.fill(new Uint8Array(28))
  return { publicKey, callerKey, address: encodeDarkName({ publicKey, callerKey }) }
}

const keyAt = ({ network }: NodeAgent, id: AgentId) =>
  (network.dark as unknown as AgentDark).calls.callerKeyOf(id)

test('the latest caller key is sealed, and outlasts a backup', slow, async (t) => {
  const root = folderOf(t)
  const [home, from, folder] = [join(root, 'home'), join(root, 'saved'), join(root, 'again')]
  const passphrase = 'correct horse'
  const revoked = privateName()
  const { address, callerKey, publicKey } = privateName(revoked.publicKey)
  const first = await createAgent({ home, passphrase })
  const id = first.sessions.resolve(revoked.address)
  first.sessions.resolve(address)
  first.sessions.resolve(encodeDarkName({ publicKey }))
  await first.close()
  for (const file of readdirSync(home, { withFileTypes: true }).filter((one) => one.isFile()))
    for (const secret of [Buffer.from(callerKey), base64urlEncode(callerKey), address.slice(0, 48)])
      assert.ok(!readFileSync(join(home, file.name)).includes(secret), file.name)
  await saveFolder({ folder: home, target: from, unencrypted: true })
  await restoreFolder({ from, folder })
  await confirmRestore(folder)
  await using again = await createAgent({ home: folder, passphrase })
  // The domain has never answered, so it is loaded when it is named, here without the key.
  again.sessions.resolve(encodeDarkName({ publicKey }))
  assert.deepEqual(again.sessions.known(id)?.addresses, [darkAddress(id)])
  assert.deepEqual(new Uint8Array(keyAt(again, id) ?? []), callerKey)
})

test('a removal forgets the name and its key', async (t) => {
  const home = folderOf(t)
  const first = await createAgent({ home })
  const id = first.sessions.resolve(privateName().address)
  await localControl({ agent: first, clock: systemClock }).call('trust-remove', { agent: id })
  await first.close()
  await using again = await createAgent({ home })
  assert.deepEqual([again.sessions.known(id), keyAt(again, id)], [undefined, undefined])
})

test('an ordinary peer that is named as a domain is not cut off for good', async (t) => {
  const { agent, publicKey } = AgentKeys.generate(systemRandom)
  const options = { home: folderOf(t), peers: [`/memory/dark-restarts.ben/p2p/${agent}`] }
  const first = await createAgent(options)
  first.sessions.resolve(privateName(publicKey).address)
  first.sessions.resolve(privateName(publicKey).address)
  await first.close()
  await using again = await createAgent(options)
  assert.deepEqual(again.sessions.known(agent)?.addresses, ['/memory/dark-restarts.ben'])
})
