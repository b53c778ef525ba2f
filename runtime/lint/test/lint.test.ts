import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { lintFiles } from '@myelin/fixtures/lint/lint-files'
import { verifies } from '@myelin/testkit'
import { lint, lintRules, passes, toSarif } from '../src/index.ts'

const slow = { tags: ['slow'] }
const { folder, write, planted, unsafe } = lintFiles()
const root = resolve(import.meta.dirname, '../../..')

test('each planted setting is reported on its line, and nothing else', slow, async () => {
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

test('the examples and the deployments have no issue', slow, async () => {
  const results = await lint({ paths: ['examples', 'deploy'].map((name) => join(root, name)) })
  assert.deepEqual([results.issues, results.waived], [[], []])
  assert.ok(results.filesChecked >= 7)
})

test('a deployment without its protection of the metrics has one', slow, async () => {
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

test('what cannot be read fails, and is not quoted', slow, async () => {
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

test('a table in the place of a text does not crash it', slow, async () => {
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
test('manifests with very many entries or words are judged', slow, async () => {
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

test('a waiver needs a reason, covers one line, and is no pass', slow, async () => {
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

test('an item of Betanet passes only on evidence', slow, async () => {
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

test(
  'the rules about HTX pass by a trial of the installed code, or are shown as waived',
  slow,
  async () => {
    verifies('R244')
    const { checks } = await lint({ configuration: { listen: ['/ip4/0.0.0.0/tcp/443/htx'] } })
    const tried = checks
      .slice(checks.findIndex(({ rule }) => rule === 'frame-structure'))
      .slice(0, 12)
    assert.deepEqual(
      tried.map(({ status }) => status),
      [...Array(10).fill('passed'), 'waived', 'waived'],
    )
  },
)

test('the reference lists every rule', slow, () => {
  const page = readFileSync(join(root, 'docs/reference/lint-rules.md'), 'utf8')
  for (const { id, severity, summary } of lintRules)
    assert.ok(page.includes(`| \`${id}\` | ${severity} | ${summary} |`), id)
})
