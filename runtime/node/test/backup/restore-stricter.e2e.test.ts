// A home that has become stricter since its backup: the restore carries that over, or is held.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { loadHeld } from '@myelin/authority'
import { fileStore, systemRandom } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { AgentKeys } from '@myelin/identity'
import {
  type CreateAgentOptions,
  coreOf,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { credentialsOf } from '@myelin/session'
import { restoreHold } from '@myelin/storage'
import { eventually } from '@myelin/testkit'

const root = mkdtempSync(join(tmpdir(), 'myelin-restore-stricter-'))
after(() => rmSync(root, { recursive: true, force: true }))
const newId = () => AgentKeys.generate(systemRandom).agent
const pinsOf = (agent: NodeAgent) => coreOf(agent).security.access.postQuantum.pins
const peersAre = (value: string) => `[session]\npostQuantumPeers = "${value}"\n`

/** The folders `old` and `new` stand for two machines. */
function machines() {
  const top = mkdtempSync(join(root, 'case-'))
  const place = (name: string) => join(top, name)
  const [home, folder, from] = [place('old/.myelin'), place('new/.myelin'), place('backup')]
  for (const one of [home, place('new')]) mkdirSync(one, { recursive: true, mode: 0o700 })
  return {
    place,
    home,
    folder,
    from,
    write: (name: string, text: string) => writeFileSync(place(`old/${name}`), text),
    run: async (options: CreateAgentOptions = {}) =>
      (await createAgent({ home, ...options })).close(),
    save: (...names: string[]) =>
      saveFolder({
        folder: home,
        target: from,
        settings: names.map((name) => place(`old/${name}`)),
      }),
    restore: async () => ({
      ...(await restoreFolder({ from, folder, after: home })),
      isHeld: restoreHold(folder, 'peers')(),
    }),
  }
}

test('pins, hidden peers and a lost right to introduce are carried over', async () => {
  const at = machines()
  const [replaced, late, hybrid, hidden, host] = [newId(), newId(), newId(), newId(), newId()]
  const [old, key] = ['aa'.repeat(32), 'bb'.repeat(32)]
  const entry = { agent: host, roles: ['member'], source: 'manual', addedMs: 1 } as const
  const files = [`peer-hybrid-keys/${hybrid}`, `hidden-peers/${hidden}`]
  {
    await using agent = await createAgent({ home: at.home })
    await pinsOf(agent).put({ agent: replaced, key: old, source: 'manual' })
    await agent.trust.add({ ...entry, swarm: 'host' })
    await at.save()
    for (const one of [replaced, late])
      await pinsOf(agent).put({ agent: one, key, source: 'manual' })
    await agent.trust.add(entry)
    for (const name of files) await fileStore(at.home).put(name, new Uint8Array(32))
  }
  await at.run({ keys: { postQuantum: 'ml-dsa-65' } })
  const { withdrawn, isHeld, todo } = await at.restore()
  assert.deepEqual([withdrawn, isHeld], [5, false])
  assert.match(todo.join(), /post-quantum\.key/)
  for (const name of files) assert.ok(await fileStore(at.folder).get(name))
  await using agent = await createAgent({ home: at.folder })
  assert.deepEqual(pinsOf(agent).get(replaced), {
    agent: replaced,
    key,
    source: 'manual',
    replaced: [old],
  })
  assert.equal(pinsOf(agent).get(late)?.source, 'met')
  assert.deepEqual(agent.trust.get(host), entry)
})

test('a distrusted issuer stays distrusted', async () => {
  const at = machines()
  await using ca = await runningAuthority()
  const distrusted = async (home: string) => (await loadHeld(fileStore(home)))?.trust.distrusted
  {
    await using agent = await createAgent({ home: at.home })
    await agent.security.certificates.enrol(await ca.token('bob'))
    await at.save()
    await ca.authority.distrust('europe-1')
    await eventually(async () => (await distrusted(at.home))?.length === 1)
  }
  const { withdrawn, isHeld } = await at.restore()
  assert.deepEqual([withdrawn, isHeld], [1, false])
  assert.deepEqual(await distrusted(at.folder), await distrusted(at.home))
})

for (const isSameIssuer of [true, false])
  test(`a peer's later certificate ${isSameIssuer ? 'is carried over' : 'of another issuer holds the restore'}`, async () => {
    const at = machines()
    await using swarm = await CertifiedSwarm.open(undefined, undefined, 'ml-dsa-65')
    await using other = await CertifiedSwarm.open()
    const keys = AgentKeys.generate(systemRandom)
    const name = `peer-certificates/${keys.agent}`
    const learn = async (by: CertifiedSwarm) => {
      const { encoded } = credentialsOf((await by.issue('alice', keys)).issued.chain)
      await fileStore(at.home).put(name, encoded)
      return await fileStore(at.home).get(name)
    }
    await at.run()
    const before = await learn(swarm)
    await at.save()
    const later = await learn(isSameIssuer ? swarm : other)
    assert.equal((await at.restore()).isHeld, !isSameIssuer)
    assert.deepEqual(await fileStore(at.folder).get(name), isSameIssuer ? later : before)
  })

test('a later requirement is carried over, and a later relaxation is not', async () => {
  const at = machines()
  at.write('myelin.toml', '[access]\ndeny = ["192.0.2.0/24"]\n')
  await at.run()
  await at.save()
  at.write('myelin.toml', peersAre('require'))
  await at.run()
  renameSync(at.place('old'), at.place('disk'))
  const { withdrawn, trustTodo } = await restoreFolder({
    from: at.from,
    folder: at.folder,
    after: at.place('disk/.myelin'),
  })
  assert.deepEqual([withdrawn, trustTodo], [1, []])
  await using agent = await createAgent({ home: at.folder })
  const { session, access } = agent.configuration
  assert.deepEqual([session.postQuantumPeers, access.deny], ['require', ['192.0.2.0/24']])
})

test('a later refusal of anonymous paths is carried over', async () => {
  const at = machines()
  await at.run()
  await at.save()
  at.write('myelin.toml', '[access]\nanonymousPaths = "refuse"\n')
  await at.run()
  const { withdrawn, isHeld } = await at.restore()
  assert.deepEqual([withdrawn, isHeld], [1, false])
  await using agent = await createAgent({ home: at.folder })
  assert.equal(agent.configuration.access.anonymousPaths, 'refuse')
})

test('a saved file that overrides a later requirement holds the restore', async () => {
  const at = machines()
  at.write('myelin.toml', peersAre('require'))
  await at.run()
  await at.save('myelin.toml')
  at.write('myelin.toml', peersAre('require-known'))
  await at.run()
  rmSync(at.place('old/myelin.toml'))
  const { withdrawn, isHeld, trustTodo } = await at.restore()
  assert.deepEqual([withdrawn, isHeld], [0, true])
  assert.match(trustTodo.join(), /session.postQuantumPeers is "require-known"/)
})

for (const [name, text] of [
  ['policy.json', '{ "roles": {} }'],
  ['.myelin/myelin-requirements.json', '{'],
  ['unrelated', ''],
] as const)
  test(`a change of the file ${name} ${text ? 'holds' : 'does not hold'} the restore`, async () => {
    const at = machines()
    at.write('myelin.toml', '[access]\npolicyFile = "policy.json"\n')
    at.write('policy.json', '{}')
    await at.run()
    await at.save('myelin.toml', 'policy.json')
    at.write(name, text)
    const { withdrawn, isHeld } = await at.restore()
    assert.deepEqual([withdrawn, isHeld], [0, text !== ''])
  })

for (const saved of [['myelin.toml', 'policy.json'], ['policy.json'], []])
  test(`another machine has the requirements, with ${saved.join(' and ') || 'no file'}`, async () => {
    const at = machines()
    at.write('myelin.toml', `${peersAre('require')}[access]\npolicyFile = "policy.json"\n`)
    at.write('policy.json', '{}')
    await at.run()
    await at.save(...saved)
    rmSync(at.place('old'), { recursive: true })
    await restoreFolder({ from: at.from, folder: at.folder })
    const starting = createAgent({ home: at.folder })
    if (saved.length === 0) return await assert.rejects(starting, /requires access.policyFile/)
    await using agent = await starting
    assert.equal(agent.configuration.session.postQuantumPeers, 'require')
    assert.match(agent.configuration.access.policyFile ?? '', /new.policy\.json$/)
  })
