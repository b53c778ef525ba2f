// What a home remembers of its requirements, and how its owner changes them.

import assert from 'node:assert/strict'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Logger, silentLogger } from '@myelin/base'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { HomeRequirements, homeSources } from '../../../agent/src/requirements/index.ts'
import {
  type CreateAgentOptions,
  createAgent,
  createAgentForOneCall,
  createAgentForTask,
  loadConfiguration,
} from '../../src/index.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-requirements-'))
after(() => rmSync(root, { recursive: true, force: true }))

const strict = 'session.postQuantumPeers = "require"'
const inCode = { session: { postQuantumPeers: 'require' } } as const

function place(settings?: string) {
  const folder = mkdtempSync(join(root, 'agent-'))
  const [home, file] = [join(folder, '.myelin'), join(folder, 'myelin.toml')]
  const write = (text: string, path = file) => writeFileSync(path, text, { mode: 0o600 })
  mkdirSync(home, { mode: 0o700 })
  if (settings !== undefined) write(settings)
  return { folder, home, file, write }
}

async function settingsOf(home: string, options: CreateAgentOptions = {}) {
  await using agent = await createAgent({ ...options, home, logger: silentLogger })
  return agent.configuration
}

const ruleOf = async (home: string, options?: CreateAgentOptions) =>
  (await settingsOf(home, options)).session.postQuantumPeers

async function withArguments<Value>(words: string[], work: () => Promise<Value>) {
  const { argv } = process
  process.argv = ['node', ...words]
  return await work().finally(() => {
    process.argv = argv
  })
}

function loaded(sources: Parameters<typeof loadConfiguration>[0]) {
  const result = loadConfiguration(sources)
  assert.ok(result.ok)
  return result.value
}

test('a home without requirements gets no record', async () => {
  const { home } = place()
  await settingsOf(home, { certificates: { revocation: 'off' } })
  assert.equal(existsSync(join(home, 'myelin-requirements.json')), false)
})

test('a home goes on refusing anonymous paths when another program starts it', async () => {
  const { home } = place()
  await withArguments(['owner.js'], () =>
    settingsOf(home, { access: { anonymousPaths: 'refuse' } }),
  )
  const { access } = await withArguments(['other.js'], () => settingsOf(home))
  assert.equal(access.anonymousPaths, 'refuse')
})

test('a file withdraws its requirement by an edit, but not by its absence or a typing error', async () => {
  const { home, file, write } = place(strict)
  assert.equal(await ruleOf(home), 'require')
  rmSync(file)
  assert.equal(await ruleOf(home), 'require')
  write(strict.replace('session', 'sesion'))
  assert.equal(await ruleOf(home), 'require')
  for (const text of [
    '[session',
    strict.replace('Peers', 'Peer'),
    strict.replace('require', 'yes'),
  ]) {
    write(text)
    await assert.rejects(ruleOf(home), { code: 'NODE_CONFIGURATION', message: /myelin\.toml/ })
  }
  write('name = "plain"')
  assert.equal(await ruleOf(home), 'pin')
})

test('an explicit setting overrides a file for one start, and a loaded default does not', async () => {
  const { home, file } = place(strict)
  assert.equal(await ruleOf(home, { session: { postQuantumPeers: 'pin' } }), 'pin')
  rmSync(file)
  assert.equal(await ruleOf(home, loaded({})), 'require')
})

test('the file of the agent next door does not count', async () => {
  const { folder } = place(strict)
  assert.equal(await ruleOf(join(folder, 'second')), 'pin')
})

test('only the program that has required something withdraws it by leaving it out', async () => {
  const { home } = place()
  await ruleOf(home, inCode)
  assert.equal(await withArguments(['other.js'], () => ruleOf(home)), 'require')
  assert.equal(await ruleOf(home), 'pin')
  assert.equal(await withArguments(['other.js'], () => ruleOf(home)), 'pin')
})

test('no command withdraws an option by leaving it out', async () => {
  const { home } = place()
  const flags = { 'session.postQuantumPeers': 'require' }
  await withArguments(['myelin', 'up', '--set', 'a=b'], () => ruleOf(home, loaded({ flags })))
  assert.equal(await withArguments(['myelin', 'door'], () => ruleOf(home)), 'require')
  assert.equal(await withArguments(['myelin', 'up'], () => ruleOf(home)), 'require')
})

test('a variable holds until something else is said, and one call changes nothing', async () => {
  const { home } = place()
  await ruleOf(home, loaded({ environment: { MYELIN_SESSION__POST_QUANTUM_PEERS: 'require' } }))
  const once = { home, session: { postQuantumPeers: 'pin' }, audit: { mode: 'required' } } as const
  await (await createAgentForOneCall(once)).close()
  const { session, audit } = await withArguments(['other.js'], () => settingsOf(home))
  assert.deepEqual([session.postQuantumPeers, audit.mode], ['require', 'off'])
  await ruleOf(home, { session: once.session })
  assert.equal(await ruleOf(home), 'pin')
})

test('a variable that is stricter than the file holds until the file changes', async () => {
  const { home, file, write } = place(strict)
  const files = [{ name: file, content: inCode }]
  const environment = { MYELIN_SESSION__POST_QUANTUM_PEERS: 'require-known' }
  await ruleOf(home, loaded({ files, environment }))
  assert.equal(await ruleOf(home, loaded({ files })), 'require-known')
  assert.equal(await ruleOf(home), 'require-known')
  write(strict.replace('require', 'pin'))
  assert.equal(await ruleOf(home), 'pin')
})

test('the weaker file of one start does not hold for the next', async () => {
  const { folder, home, write } = place(strict)
  const [name, content] = [join(folder, 'debug.json'), { session: { postQuantumPeers: 'pin' } }]
  write(JSON.stringify(content), name)
  assert.equal(await ruleOf(home, loaded({ files: [{ name, content }] })), 'pin')
  assert.equal(
    await ruleOf(home, loaded({ files: (await homeSources(home, {})).files })),
    'require',
  )
})

test('a copied folder obeys its own file', async () => {
  const { folder, home, write } = place(strict)
  await ruleOf(home)
  cpSync(folder, `${folder}-copy`, { recursive: true })
  write('', `${folder}-copy/myelin.toml`)
  assert.equal(await ruleOf(`${folder}-copy/.myelin`), 'pin')
})

test('a start that fails leaves no requirement behind', async () => {
  const { home } = place()
  await assert.rejects(ruleOf(home, { ...inCode, access: { policyFile: 'absent.toml' } }))
  assert.equal(await withArguments(['other.js'], () => ruleOf(home)), 'pin')
})

test('roles and authorities from code hold for other programs', async () => {
  const { home } = place()
  await using swarm = await CertifiedSwarm.open()
  const certificates = { admission: 'require', anchors: swarm.anchors } as const
  const policy = { member: { sends: ['echo'], receives: ['echo'] } }
  await withArguments(['first.js'], () => ruleOf(home, { policy, certificates }))
  await using agent = await createAgent({ home })
  assert.deepEqual(agent.security.access.guard.rules.policy.member?.sends, ['echo'])
  await agent.connect(
    (
      await swarm.agent('certified', {
        certificates: { admission: 'ignore' },
        trust: [{ agent: agent.id }],
      })
    ).agent.addresses[0] as string,
  )
  assert.equal(agent.peers().length, 1)
})

test('without the policy engine of its program, an agent admits nobody', async () => {
  const { home } = place()
  await using peer = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const policyEngine = { authorize: () => 'deny' as const }
  await withArguments(['first.js'], () => ruleOf(home, { policyEngine }))
  await assert.rejects(ruleOf(home), /requires policyEngine, as the program .*first\.js said/)
  {
    await using agent = await createAgentForOneCall({ home })
    await assert.rejects(
      agent.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] }),
      /policyEngine/,
    )
  }
  await (await HomeRequirements.read(home)).forget(['policyEngine'])
  assert.equal(await ruleOf(home), 'pin')
})

test('beside a program that has the audit log, a command removes a peer and talks to none', async () => {
  const { home } = place('audit.mode = "required"')
  await using peer = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using program = await createAgent({ home, trust: [{ agent: peer.id }] })
  await using command = await createAgentForOneCall({ home, logger: silentLogger })
  await assert.rejects(
    command.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] }),
    /audit\.mode/,
  )
  await command.trust.remove(peer.id)
  program.trust.refresh()
  assert.equal(program.trust.get(peer.id), undefined)
})

test('an agent waits for the audit log of a slow command, and not for that of an agent', {
  tags: ['slow'],
}, async () => {
  const [ofCommand, ofAgent] = [1, 2].map(() => place('audit.mode = "required"').home)
  await using command = await createAgentForOneCall({ home: ofCommand, logger: silentLogger })
  await using _running = await createAgent({ home: ofAgent, logger: silentLogger })
  const starting = createAgent({ home: ofCommand, logger: silentLogger })
  const refused = createAgentForTask({ home: ofAgent, logger: silentLogger })
  await assert.rejects(refused, { code: 'NODE_AUDIT', message: /another process/ })
  await Promise.race([starting, sleep(2000)])
  await command.close()
  await using agent = await starting
  assert.ok(agent.security.auditLog)
})

test('an agent starts although a command has its audit log for a moment', async () => {
  const { home } = place('audit.mode = "required"')
  const command = await createAgentForOneCall({ home, logger: silentLogger })
  const logger: Logger = {
    log: (_level, event) => void (event === 'audit-in-use' && command.close()),
    child: () => logger,
  }
  await using agent = await createAgent({ home, logger }).finally(() => command.close())
  assert.ok(agent.security.auditLog)
})

test('a moved folder finds its policy, a copy does not share the audit log, and a lost policy is named', async () => {
  const { folder, home, file, write } = place(
    'access.policyFile = "roles.toml"\naudit = { mode = "required", file = "log.db" }',
  )
  write('roles.member = { sends = [], receives = [] }', join(folder, 'roles.toml'))
  await ruleOf(home)
  cpSync(home, join(folder, 'copy'), { recursive: true })
  const { audit } = await settingsOf(join(folder, 'copy'))
  assert.deepEqual([audit.mode, audit.file], ['required', undefined])
  rmSync(file)
  const moved = `${folder}-moved`
  renameSync(folder, moved)
  const { access } = await settingsOf(join(moved, '.myelin'))
  assert.equal(access.policyFile, join(moved, 'roles.toml'))
  rmSync(join(moved, 'roles.toml'))
  await assert.rejects(ruleOf(join(moved, '.myelin')), /myelin config forget access\.policyFile/)
})

test('a damaged record starts no agent', async () => {
  const { home, write } = place()
  const unknown = { 'keys.modulePath': { value: 'x', source: { kind: 'code', name: '' } } }
  for (const text of [
    '',
    '{}',
    'null',
    '{"version":2}',
    JSON.stringify({ version: 1, home, files: [], required: unknown }),
  ]) {
    write(text, join(home, 'myelin-requirements.json'))
    await assert.rejects(ruleOf(home), { code: 'NODE_HOME', message: /requirements\.json/ })
  }
})
