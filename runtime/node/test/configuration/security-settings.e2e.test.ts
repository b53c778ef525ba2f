// Each setting of security, changed on an existing home: it has its effect, is refused, or is named.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type MyelinError, silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { FeatureHealth } from '@myelin/feature'
import { skipWithoutOpenssl } from '@myelin/fixtures/certificates/certificates'
import {
  createAgent,
  createAgentForOneCall,
  type NodeAgent,
  openHome,
  restingHealth,
  startDaemon,
} from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { declaredSettings } from '../../../agent/src/configuration/declared-settings.ts'
import { configurationOf } from '../../../agent/src/parts/agent-options.ts'
import { requiredSettings } from '../../../agent/src/requirements/requirement-list.ts'
import {
  accessRows,
  auditRows,
  keyRows,
  sessionRows,
  tlsRows,
} from './security-settings/core-rows.ts'
import { hidingRows, networkRows, workRows } from './security-settings/feature-rows.ts'
import {
  loopback,
  openScene,
  optionsOf,
  type Row,
  type Rows,
  type Settings,
  start,
} from './security-settings/scene.ts'

/** Each setting of these groups needs a row, and so does each requirement and each file of a secret. */
const groups =
  /^(?:keys|crypto|session|tls|certificates|access|response|rates|audit|metrics|proxy|onion|mix|htx|credentials)\./
const secretFiles = /(?:keyFile|PasswordFile)$/
const withoutRow = [
  // They tune or switch on a service, and protect nothing.
  ...['heartbeatIntervalMs', 'recordBytes', 'sharedMemory', 'polling'].map(
    (one) => `session.${one}`,
  ),
  ...['metrics.port', 'onion.isOn', 'onion.buildMs', 'onion.idleMs', 'onion.routesMax'],
  ...['mix.isOn', 'mix.threads'],
]

const scene = skipWithoutOpenssl ? undefined : await openScene()
after(() => scene?.close())
const tables = [
  keyRows,
  sessionRows,
  tlsRows,
  accessRows,
  auditRows,
  networkRows,
  hidingRows,
  workRows,
]
const rows: Rows = Object.assign({}, ...(scene ? tables.map((table) => table(scene)) : []))
const slow = { skip: skipWithoutOpenssl, tags: ['slow'] }

const copyHome = (): string => scene?.copyHome() ?? assert.fail()
const voidOnes = (lines: readonly FeatureHealth[]): string[] =>
  lines.filter(({ about }) => about === 'settings').map(({ says }) => says)
const names = (texts: readonly string[], setting: string): boolean =>
  texts.some((text) => text.split(/ ha(?:s|ve) no effect/)[0]?.includes(setting))

/** What `myelin doctor` says while the agent is stopped. */
async function whileStopped(home: string, settings: Settings): Promise<string[]> {
  const options = optionsOf(home, settings)
  return voidOnes(await restingHealth(home, configurationOf(options).configuration, options))
}

/** The start names the setting and a way out, and leaves the home as it was. */
async function checkRefusal(home: string, settings: Settings, setting: string): Promise<void> {
  const contents = () => {
    const files = readdirSync(home, { recursive: true, withFileTypes: true })
    return files.flatMap((one) =>
      one.isFile() ? readFileSync(join(one.parentPath, one.name)) : [],
    )
  }
  const before = contents()
  await assert.rejects(start(home, settings), ({ code, message }: MyelinError) => {
    assert.equal(code, 'NODE_CONFIGURATION', message)
    assert.match(message, new RegExp(`${setting}.* no effect .*; `))
    return true
  })
  assert.deepEqual(contents(), before)
}

async function checkRow(setting: string, row: Row): Promise<void> {
  const { beside = {}, namedUnless, refusedUnless, refused, effect } = row
  const [home, changed] = [copyHome(), { ...beside, [setting]: row.value }]
  if (effect !== undefined || row.beside !== undefined) {
    await using earlier = await start(home, beside)
    if (effect !== undefined) assert.equal(await effect[0](earlier.agent), effect[1], 'before')
  }
  if (refused !== undefined) return await assert.rejects(start(home, changed), refused)
  const stopped = await whileStopped(home, changed)
  if (refusedUnless !== undefined) await checkRefusal(home, changed, setting)
  else {
    await using later = await start(home, changed)
    assert.deepEqual(voidOnes((await later.agent.health()).lines), later.warnings)
    assert.deepEqual(stopped, later.warnings)
    assert.equal(names(later.warnings, setting), effect === undefined, later.warnings.join())
    if (effect !== undefined) return assert.equal(await effect[0](later.agent), effect[2], 'after')
  }
  assert.ok(
    !names(await whileStopped(home, { ...changed, ...namedUnless, ...refusedUnless }), setting),
  )
}

test('each setting of security has a row', { skip: skipWithoutOpenssl }, () => {
  const settings = [...declaredSettings().leaves.keys()]
  const needed = settings.filter(
    (one) => groups.test(one) || secretFiles.test(one) || requiredSettings.includes(one),
  )
  assert.deepEqual(needed.filter((one) => !(one in rows)).sort(), withoutRow.toSorted())
})

for (const [setting, row] of Object.entries(rows)) {
  const outcome = row.effect ? 'has its effect' : row.namedUnless ? 'is named' : 'is refused'
  test(`${setting}, changed on an existing home, ${outcome}`, slow, () => checkRow(setting, row))
}

test('an agent with the defaults names no setting', slow, async () => {
  const home = copyHome()
  assert.deepEqual(await whileStopped(home, {}), [])
  await using started = await start(home, {})
  assert.deepEqual(started.warnings, [])
})

test('combinations that leave less protection than they ask for are refused', slow, async () => {
  const { files, file } = scene ?? assert.fail()
  const deny = { 'access.deny': ['192.0.2.0/24'] }
  const identity = { 'tls.certificateFile': files.cert, 'tls.keyFile': files.key }
  const anchoring = { 'audit.mode': 'required', 'audit.rekorUrl': 'https://127.0.0.1:1' }
  const attested = {
    'certificates.admission': 'accept',
    'certificates.attestedRoles': ['observer'],
  }
  const roles = file('roles.toml', '[roles.own]\nsends = ["*"]\nreceives = ["*"]')
  const cases: readonly (readonly [string, Settings])[] = [
    ['tls.certificateFile', identity],
    ['tls.versionMin', { ...identity, listen: [`${loopback}/htx`], 'tls.versionMin': '1.3' }],
    ['tls.suites', { 'tls.suites': ['ECDHE-RSA-AES256-GCM-SHA384'] }],
    ['tls.caFile', { 'tls.caFile': files.ca, 'tls.ca': 'PEM' }],
    ['access.deny', { ...deny, announce: ['/dns/hub.test/tcp/4001'] }],
    ['access.deny', { ...deny, listen: [`${loopback}/ws`] }],
    ['access.deny', { ...deny, 'dtn.isOn': true, 'dtn.listen': [`${loopback}/tcpcl`] }],
    ['access.deny', { ...deny, 'access.policyFile': file('open.toml', '[networks]\ndeny = []') }],
    [
      'the option policy',
      { 'access.policyFile': roles, policy: { own: { sends: [], receives: [] } } },
    ],
    ['htx.acme', { listen: [`${loopback}/ws/htx`], 'htx.acme': 'letsencrypt' }],
    ['audit.rekorUrl', anchoring],
    ['audit.timestampUrl', { ...anchoring, 'audit.timestampUrl': 'https://127.0.0.1:1' }],
    ['certificates.attestedRoles', { ...attested, 'certificates.roles': ['member'] }],
  ]
  const home = copyHome()
  for (const [setting, settings] of cases) await checkRefusal(home, settings, setting)
})

test('harmless combinations are named, and are no fault', slow, async () => {
  const { files, file } = scene ?? assert.fail()
  const hub = { listen: [`${loopback}/ws`], announce: ['/dns/hub.test/tcp/443/tls/ws'] }
  const byAddress = file(
    'ip.cedar',
    'permit (principal, action, resource) when { context has ip };',
  )
  const slower = file('slower.toml', '[rates.peer]\nmessagesPerSecond = 9')
  const cases: readonly (readonly [string, Settings])[] = [
    [
      'certificates.roles',
      { 'certificates.admission': 'accept', 'certificates.roles': ['wroker'] },
    ],
    ['access.deny', { ...hub, 'access.deny': ['192.0.2.0/24'] }],
    ['access.cedarFile', { ...hub, 'access.cedarFile': byAddress }],
    ['rates.networkMessagesPerSecond', { ...hub, 'rates.networkMessagesPerSecond': 10 }],
    ['rates.messagesPerSecond', { 'access.policyFile': slower, 'rates.messagesPerSecond': 10 }],
    ['htx.browser', { 'htx.browser': 'chromium-133', 'htx.templateFile': files.secret }],
    ['audit.keepDays', { 'audit.mode': 'off', 'audit.keepDays': 30 }],
  ]
  const home = copyHome()
  for (const [setting, settings] of cases) {
    const lines = await restingHealth(
      home,
      configurationOf(optionsOf(home, settings)).configuration,
    )
    assert.ok(names(voidOnes(lines), setting), setting)
    assert.ok(!lines.some(({ state }) => state === 'fault'), setting)
  }
})

test('a program without a logger gets a warning of the process', slow, async () => {
  const warned = once(process, 'warning')
  const quic = { requireCookie: true }
  await using _agent = await createAgent({ home: copyHome(), quic, listen: [loopback] })
  const [{ code, message }] = await warned
  assert.equal(code, 'SETTING_WITHOUT_EFFECT')
  assert.match(message, /^quic\.requireCookie has no effect because .*; listen on /)
})

test('a command with such a setting works on the home, and calls no peer', slow, async () => {
  const { peer } = scene ?? assert.fail()
  await using agent = await createAgentForOneCall({ home: copyHome(), audit: { keepDays: 30 } })
  await assert.rejects(agent.connect(peer.addresses[0] as string), /myelin doctor/)
  assert.equal(await agent.trust.remove(peer.id), true)
})

test(
  'a provider that would make another agent of a home that has never run is refused',
  slow,
  async () => {
    const home = `${copyHome()}-new`
    await (await openHome({ path: home, random: systemRandom })).close()
    await checkRefusal(home, { 'keys.provider': 'pkcs11' }, 'keys.provider')
  },
)

async function daemonOf(home: string, first: object = {}) {
  const settingsWith = (options: object) => configurationOf({ home, ...options }).configuration
  let next = settingsWith(first)
  const readAgain = async () => next
  const daemon = await startDaemon({ configuration: next, home, logger: silentLogger, readAgain })
  const reloadWith = (options: object) => {
    next = settingsWith(options)
    return daemon.reload()
  }
  return { agent: daemon.agent, reloadWith, [Symbol.asyncDispose]: daemon.close }
}

test('trust from peers ends with its entry, at a reload and at a start', slow, async () => {
  const home = copyHome()
  await using other = await createAgent({ listen: [loopback] })
  const peers = other.addresses
  {
    await using daemon = await daemonOf(home, { peers })
    await other.trust.add({ agent: daemon.agent.id, roles: ['member'] })
    await daemon.agent.connect(other.id)
    await daemon.reloadWith({})
    assert.equal(daemon.agent.trust.get(other.id), undefined)
    await eventually(() => other.peers().length === 0)
    await daemon.reloadWith({ peers })
    await daemon.agent.connect(other.id)
  }
  const isTrustedBy = async (creating: Promise<NodeAgent>): Promise<boolean> => {
    await using agent = await creating
    return agent.trust.get(other.id) !== undefined
  }
  assert.equal(await isTrustedBy(createAgent({ home, peers })), true)
  // A command does not know the options of the last start.
  assert.equal(await isTrustedBy(createAgentForOneCall({ home })), true)
  assert.equal(await isTrustedBy(createAgent({ home })), false)
  assert.equal(await isTrustedBy(createAgent({ home, relay: { use: peers } })), true)
  assert.equal(await isTrustedBy(createAgent({ home })), false)
  assert.equal(await isTrustedBy(createAgent({ home, peers, trust: [{ agent: other.id }] })), true)
  assert.equal(await isTrustedBy(createAgent({ home })), true)
})

test('a reload that would leave a protection without effect changes nothing', slow, async () => {
  const listen = [`${loopback}/ws`]
  await using daemon = await daemonOf(copyHome(), { listen })
  const { guard } = daemon.agent.security.access
  const rates = { messagesPerSecond: 7 }
  await assert.rejects(
    daemon.reloadWith({ listen, rates, audit: { mode: 'required' } }),
    /audit\.mode.*restart/,
  )
  await assert.rejects(
    daemon.reloadWith({ listen, rates, access: { deny: ['192.0.2.0/24'] } }),
    /access\.deny has no effect/,
  )
  assert.notEqual(guard.rules.rates.messagesPerSecond, 7)
  assert.deepEqual((await daemon.reloadWith({ listen, rates, name: 'later' })).waiting, ['name'])
  assert.equal(guard.rules.rates.messagesPerSecond, 7)
})

test('a running agent refuses a policy file that would drop a denied network', slow, async () => {
  const policyFile = scene?.file('later.toml', '') ?? assert.fail()
  const events: string[] = []
  const logger = {
    ...silentLogger,
    log: (_level: string, event: string) => void events.push(event),
  }
  const access = { policyFile, policyCheckMs: 100, deny: ['192.0.2.0/24'] }
  await using agent = await createAgent({ access, logger })
  writeFileSync(policyFile, '[networks]\ndeny = []')
  await eventually(() => events.includes('policy-refused'))
  assert.deepEqual(agent.security.access.guard.rules.networks.deny, access.deny)
})
