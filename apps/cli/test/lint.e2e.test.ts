import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent } from '@myelin/node'
import { lint, lintRules, passes, toSarif } from '@myelin/node/lint'
import { sharedPath, skipWithout, verifies } from '@myelin/testkit'
import { Ajv2020 } from 'ajv/dist/2020.js'
import formats from 'ajv-formats'

const root = resolve(import.meta.dirname, '../../..')
const folder = mkdtempSync(join(tmpdir(), 'myelin-lint-'))
after(() => rmSync(folder, { recursive: true }))

function write(name: string, text: string, mode = 0o600): string {
  const path = join(folder, name)
  writeFileSync(path, text)
  chmodSync(path, mode)
  return path
}

/** Lines of one file, each with the rule that has to report it. */
const planted: readonly (readonly [line: string, rule?: string])[] = [
  ['session.requireHybrid = false', 'post-quantum-exchange'],
  ['session.rekeyHours = 720', 'key-rotation'],
  ['session.timestampWindowMs = "10 min"', 'replay-window'],
  ['session.earlyData = true', 'early-data'],
  ['session.encryptMemory = "no"', 'memory-unencrypted'],
  ['tls.rejectUnauthorized = false', 'tls-unverified'],
  ['certificates.admission = "accept"'],
  ['certificates.revocation = "off"', 'revocation-off'],
  ['metrics.port = 9464'],
  ['metrics.host = "0.0.0.0"', 'metrics-exposed'],
  ['access.allow = ["0.0.0.0/0"]', 'allow-everything'],
  ['access.balancers = ["::/0"]', 'balancers-too-wide'],
  ['keys.address = "http://vault.example.org:8200"', 'cleartext-service'],
  [`keys.secretFile = ${JSON.stringify(write('pin', '1234', 0o644))}`, 'secret-readable'],
  [`keys.modulePath = ${JSON.stringify(write('token.so', '', 0o666))}`, 'unsafe-code'],
  ['websocket.origins = ["http://example.org"]', 'cleartext-origin'],
  ['dtn.listen = ["/ip4/0.0.0.0/tcp/4556/tcpcl"]', 'bundles-without-tls'],
  ['libp2p.isOn = true'],
  ['libp2p.serveRelay = true', 'open-relay'],
  ['udp.datagramBytesMax = 300', 'fragmentation'],
  ['response.isWatching = false', 'abuse-tracking'],
  ['onion.hops = 1', 'onion-hops'],
  ['mix.delayMs = 0', 'mix-delay'],
  ['htx.browser = "none"', 'camouflage'],
  ['# jobs.at = "redis://me:hunter2@example.org"', 'hard-coded-secret'],
]
const unsafe = write('un safe.toml', planted.map(([line]) => line).join('\n'))

test('each planted setting is reported on its line, and nothing else', async () => {
  verifies('R247')
  const { issues, filesChecked, rulesExecuted } = await lint({ paths: [unsafe] })
  assert.deepEqual(
    issues.map(({ line, rule }) => [line, rule]),
    planted.flatMap(([, rule], at) => (rule === undefined ? [] : [[at + 1, rule]])),
  )
  const found = new Set(issues.map(({ severity }) => severity))
  assert.deepEqual(found, new Set(['info', 'warning', 'error', 'critical']))
  assert.equal(filesChecked, 1)
  assert.ok(rulesExecuted >= issues.length && rulesExecuted < lintRules.length)
})

test('the examples and the deployments have no issue', async () => {
  const results = await lint({ paths: ['examples', 'deploy'].map((name) => join(root, name)) })
  assert.deepEqual([results.issues, results.waived], [[], []])
  assert.ok(results.filesChecked >= 7)
})

test('a deployment without its protection of the metrics has one', async () => {
  for (const [name, from, to] of [
    ['compose.yaml', /.*MYELIN_METRICS__ALLOW.*/, ''],
    ['kubernetes/internal.yaml', /from: \[.*prometheus.*/, 'from: []'],
  ] as const) {
    const text = readFileSync(join(root, 'deploy', name), 'utf8').replace(from, to)
    const line = text.split('\n').findIndex((one) => one.includes('MYELIN_METRICS__HOST')) + 1
    const { issues } = await lint({ paths: [write('changed.yaml', text)] })
    assert.deepEqual(
      issues.map((issue) => [issue.rule, issue.line]),
      [['metrics-exposed', line]],
    )
  }
})

test('what cannot be read fails, and is not quoted', async () => {
  const texts = {
    'a.yaml': 'name: [hunter2\nlog: {',
    'b.yaml': 'name: *hunter2',
    'c.yaml': 'hunter2: 1\nhunter2: 2',
    'd.toml': 'name = hunter2',
    'e.json': '{"name": hunter2}',
    'f.toml': 'hunter2 = 1\nlog.level = "hunter2"\nkeys.secretFile = "hunter2"',
    'g.txt': 'hunter2',
  }
  const files = Object.entries(texts).map(([name, text]) => write(name, text))
  for (const path of [...files, join(folder, 'missing.toml')]) {
    const results = await lint({ paths: [path] })
    assert.equal(passes(results, { failOn: 'critical' }), false, path)
    assert.doesNotMatch(JSON.stringify([results, toSarif(results)]), /hunter2/)
  }
})

const service = 'services:\n  a:\n    image: myelin\n'
const configMap = 'apiVersion: v1\nkind: ConfigMap\ndata:\n'

test('a table in the place of a text does not crash it', async () => {
  const odd = '{ toString: 1 }'
  const texts = [
    `${service}    command: [${odd}, x]\n    environment: [${odd}]`,
    `${service}    environment: { MYELIN_SESSION__REKEY_HOURS: ${odd} }`,
    `${configMap}  MYELIN_SESSION__REKEY_HOURS: ${odd}`,
  ]
  const results = await lint({ paths: texts.map((text, at) => write(`odd-${at}.yaml`, text)) })
  assert.deepEqual(
    results.issues.map(({ rule }) => rule),
    ['invalid-setting', 'invalid-setting'],
  )
})

// Quadratic work would take more than ten minutes for one of these.
test('manifests with very many entries or words are judged', { tags: ['slow'] }, async () => {
  const entries = Array.from({ length: 40_000 }, (_, at) => `  a${at}.toml: b\n`).join('')
  const texts = [
    `${configMap}${entries}  MYELIN_SESSION__REQUIRE_HYBRID: "false"`,
    `${service}    command: myelin up ${'a '.repeat(300_000)} --set session.requireHybrid=false`,
  ]
  const results = await lint({ paths: texts.map((text, at) => write(`long-${at}.yaml`, text)) })
  assert.deepEqual(
    results.issues.map(({ rule, line }) => [rule, line]),
    [40_004, 4].map((line) => ['post-quantum-exchange', line]),
  )
})

test('a waiver needs a reason, covers one line, and is no pass', async () => {
  const judge = (comment: string) =>
    lint({ paths: [write('w.toml', `${comment}\nsession.rekeyHours = 48\nonion.hops = 1`)] })
  const rulesOf = (all: readonly { rule: string }[]) => all.map(({ rule }) => rule)
  const { issues, waived, checks } = await judge('# myelin-lint waive key-rotation: a slow link')
  assert.deepEqual([rulesOf(issues), waived[0]?.reason], [['onion-hops'], 'a slow link'])
  assert.equal(checks.find(({ rule }) => rule === 'key-rotation')?.status, 'waived')
  for (const [comment, rule] of [
    ['# myelin-lint waive key-rotation:', 'invalid-waiver'],
    ['# myelin-lint waive onion-hops: too far above', 'unused-waiver'],
  ] as const)
    assert.deepEqual(rulesOf((await judge(comment)).issues), [rule, 'key-rotation', 'onion-hops'])
})

test('an item of Betanet passes only on evidence', async () => {
  verifies('R244')
  const statusesOf = async (configuration: object) =>
    (await lint({ configuration, betanet: true })).checks
      .filter(({ rule }) => rule.startsWith('betanet-'))
      .map(({ status }) => status[0])
      .join('')
  assert.equal(await statusesOf({}), 'ffffwwwfwwnfw')
  const hidden = {
    listen: ['/ip4/0.0.0.0/tcp/443/htx'],
    htx: { covers: ['a.example.org', 'b.example.org'] },
    mix: { mode: 'strict' },
  }
  assert.equal(await statusesOf(hidden), 'fwpwwwwwwwnpw')
})

test('the rules about HTX pass by a trial of the installed code, or are shown as waived', async () => {
  verifies('R244')
  const { checks } = await lint({ configuration: { listen: ['/ip4/0.0.0.0/tcp/443/htx'] } })
  const tried = checks
    .slice(checks.findIndex(({ rule }) => rule === 'frame-structure'))
    .slice(0, 12)
  assert.deepEqual(
    tried.map(({ status }) => status),
    [...Array(10).fill('passed'), 'waived', 'waived'],
  )
})

test('a running agent is judged by what it runs with, not by its file', async () => {
  const home = join(folder, 'home')
  await using _agent = await createAgent({ home, control: true, session: { requireHybrid: false } })
  const file = write('safe.toml', 'session.requireHybrid = true')
  const { issues } = await lint({ sources: { files: [file], flags: { home } } })
  assert.deepEqual(issues.map(({ rule }) => rule).sort(), [
    'key-unencrypted',
    'post-quantum-exchange',
    'settings-drift',
  ])
})

test('the command writes SARIF that the schema accepts', {
  skip: skipWithout('vectors/sarif'),
}, async () => {
  verifies('R246')
  const schema = readFileSync(`${sharedPath('vectors/sarif')}/schema/sarif-2.1.0.json`, 'utf8')
  const ajv = new Ajv2020({ strict: false, unicodeRegExp: false })
  formats.default(ajv)
  const validate = ajv.compile(JSON.parse(schema))
  const words = ['lint', 'un safe.toml', '--betanet', '--waive', 'mix-delay=a test']
  const { code, stdout } = await runMyelin([...words, '--format', 'sarif'], { cwd: folder })
  const log = JSON.parse(stdout)
  assert.equal(code, 1)
  assert.equal(validate(log), true, JSON.stringify(validate.errors))
  assert.equal(validate({ ...log, version: '2.0' }), false)
  assert.deepEqual(log.runs[0].results[0].locations[0].physicalLocation, {
    artifactLocation: { uri: 'un%20safe.toml', uriBaseId: 'SRCROOT' },
    region: { startLine: 1, startColumn: 1 },
  })
  assert.doesNotMatch(stdout, /hunter2/)
})

test('the command fails from the severity of --fail-on on, in text and JSON', async () => {
  write('mild.yaml', 'session:\n  rekeyHours: 48\n')
  const [text, json] = await Promise.all([
    runMyelin(['lint', 'mild.yaml'], { cwd: folder }),
    runMyelin(['lint', 'mild.yaml', '--json', '--fail-on', 'warning'], { cwd: folder }),
  ])
  assert.match(text.stdout, /^mild\.yaml:2:3: warning \[key-rotation\]/)
  assert.deepEqual([text.code, json.code, JSON.parse(json.stdout).ok], [0, 1, false])
})

test('the guide lists every rule', () => {
  const guide = readFileSync(join(root, 'docs/guides/lint.md'), 'utf8')
  for (const { id, severity, summary } of lintRules)
    assert.ok(guide.includes(`| \`${id}\` | ${severity} | ${summary} |`), id)
})
