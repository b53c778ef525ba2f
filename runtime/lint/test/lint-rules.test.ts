import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { lintFiles } from '@myelin/fixtures/lint/lint-files'
import { lint, passes, toSarif } from '../src/index.ts'

const slow = { tags: ['slow'] }
const { folder, judge } = lintFiles()

const service = (line: string) =>
  judge('compose.yaml', ['services:', '  agent:', '    image: myelin', `    ${line}`])

for (const [line, rule] of [
  ['environment: { NODE_OPTIONS: --inspect }', 'unsafe-runtime'],
  ['command: node --inspect=127.0.0.1:9229 /usr/bin/myelin up', 'unsafe-runtime'],
  ['command: sh -c "NODE_TLS_REJECT_UNAUTHORIZED=0 myelin up"', 'unsafe-runtime'],
  ['command: sh -c "MYELIN_SESSION__REQUIRE_HYBRID=false myelin up"', 'post-quantum-exchange'],
  ['command: sh -c "export MYELIN_PASSPHRASE=hunter2; myelin up"', 'hard-coded-secret'],
  ['command: myelin attest verify quote --allow debug', 'debug-evidence'],
  ['command: myelin attest verify quote --allow tcb'],
  ['command: myelin ca token a --attested tdx --allow debug', 'debug-evidence'],
  ['command: myelin train --epsilon 11', 'epsilon-privacy-policy'],
  ['command: myelin train --epsilon $LATER --epsilon 11', 'epsilon-privacy-policy'],
  ['command: myelin train --epsilon 10'],
] as const)
  test(`${rule ?? 'no issue'} for ${line}`, slow, async () =>
    assert.deepEqual((await service(line)).found, rule === undefined ? [] : [`4 ${rule}`]),
  )

test('a value that is not known is no pass', slow, async () => {
  for (const [line, rule] of [
    ['command: myelin train --epsilon many', 'epsilon-privacy-policy'],
    ['command: myelin attest verify quote --allow $LATER', 'debug-evidence'],
    ['command: myelin up $MORE', 'post-quantum-exchange'],
    ['command: sh -c "NODE_OPTIONS=$LATER myelin up"', 'unsafe-runtime'],
  ] as const)
    assert.equal((await service(line)).statusOf(rule), 'not-checked', line)
})

test('a finding does not hide that a part of its rule was not checked', slow, async () => {
  const lines = ['MYELIN_KEYS__ADDRESS=$VAULT', 'MYELIN_TRACES__URL=http://collector:4318']
  const { results } = await judge('.env', lines)
  const own = results.checks.filter(({ rule }) => rule === 'cleartext-service')
  assert.deepEqual(
    own.map(({ status }) => status),
    ['failed', 'not-checked'],
  )
  assert.equal(passes(results, { failOn: 'critical', isStrict: true }), false)
})

test('a setting that FIPS mode excludes is invalid', slow, async () => {
  const lines = ['crypto.isFips = true', 'libp2p.isOn = true']
  assert.deepEqual((await judge('fips.toml', lines)).found, ['2 invalid-setting'])
})

test('a role that the policy lacks is invalid where an agent refuses it', slow, async () => {
  await judge('roles.toml', ['[roles.proven]', 'sends = []', 'receives = []'])
  const [admits, visits] = [
    'certificates.admission = "accept"',
    'credentials.accept = ["real-time"]',
  ]
  const [own, absent] = ['access.policyFile = "roles.toml"', 'access.policyFile = "absent.toml"']
  for (const [lines, isInvalid] of [
    [['certificates.attestedRoles = ["hunter2"]', admits], true],
    [['certificates.attestedRoles = ["member"]', admits], false],
    [['certificates.attestedRoles = ["proven"]', admits, own], false],
    [['certificates.attestedRoles = ["proven"]', admits, absent], false],
    [['credentials.roles = ["hunter2"]', visits], true],
    [['credentials.roles = ["hunter2"]'], false],
    [['credentials.roles = ["proven"]', visits, own], false],
    [[visits, own], true],
  ] as const) {
    const { found } = await judge('myelin.toml', lines)
    const invalid = found.filter((one) => one.endsWith('invalid-setting'))
    assert.deepEqual(invalid, isInvalid ? ['1 invalid-setting'] : [], lines.join())
  }
})

test('a .env file may hold a secret only if others cannot read it', slow, async () => {
  const lines = ['export MYELIN_ONION__HOPS="1"', 'MYELIN_PASSPHRASE=hunter2']
  assert.deepEqual((await judge('.env', lines)).found, ['1 onion-hops'])
  assert.deepEqual((await judge('.env', lines, 0o644)).found, ['1 onion-hops', '2 secret-readable'])
})

const pod = (value: string) =>
  judge('pod.yaml', [
    ...['apiVersion: v1', 'kind: Pod', 'spec:', '  containers:', '  - image: myelin'],
    `    env: [{ name: MYELIN_PASSPHRASE, value: "${value}" }]`,
  ])
const secretPlaces = {
  Kubernetes: pod,
  Compose: (value: string) => service(`environment: { MYELIN_PASSPHRASE: "${value}" }`),
  'a shell': (value: string) => service(`command: sh -c "MYELIN_PASSPHRASE=${value} myelin up"`),
  'a URL': (value: string) => service(`environment: ["MYELIN_JOBS__AT=rediss://me:${value}@a"]`),
  'an option': (value: string) => service(`command: myelin up -s jobs.at=rediss://me:${value}@a`),
  '.env': (value: string) => judge('.env', [`MYELIN_PASSPHRASE=${value}`], 0o644),
}

for (const [where, judgeValue] of Object.entries(secretPlaces))
  test(`a secret beside a reference is found in ${where}`, slow, async () => {
    const rule = where === '.env' ? 'secret-readable' : 'hard-coded-secret'
    for (const [value, status] of [
      ['hunter2$word', 'failed'],
      [`\${PASS:-hunter2}`, 'failed'],
      [`\${PASS-\${OTHER:-hunter2}}`, 'failed'],
      ['$word', where === 'Kubernetes' ? 'failed' : 'passed'],
      ['$(PASS)', 'passed'],
      [`\${PASS}`, 'passed'],
      [`\${PASS:?missing}`, 'passed'],
      [`\${PASS:-\${OTHER}}`, 'passed'],
    ] as const)
      assert.equal((await judgeValue(value)).statusOf(rule), status, value)
  })

test('a secret in a comment is found, but prose and waivers are none', slow, async () => {
  const { found } = await judge('comments.toml', [
    '# password = "hunter2"',
    'name = "a" # old.token: hunter2',
    '## keys = { pin = "hunter2" }',
    '# export MYELIN_PASSPHRASE=hunter2',
    '# Token: ask the operator for one',
    '# password = ""',
    '# myelin-lint waive hard-coded-secret: sample',
    'log.level = "info" # secret = "hunter2"',
    '# secret = "hunter2" # myelin-lint waive hard-coded-secret: sample',
  ])
  assert.deepEqual(
    found,
    [1, 2, 3, 4].map((line) => `${line} hard-coded-secret`),
  )
})

test('ConfigMaps and Secrets are read, as variables and as files', slow, async () => {
  const { found } = await judge('objects.yaml', [
    ...['apiVersion: v1', 'kind: ConfigMap', 'data:', '  MYELIN_ONION__HOPS: "1"'],
    ...['  myelin.toml: |', '    [mix]', '    delayMs = 0', '---'],
    ...['apiVersion: v1', 'kind: Secret', 'data:', `  MYELIN_PASSPHRASE: ${btoa('hunter2')}`],
  ])
  assert.deepEqual(found, ['12 hard-coded-secret', '4 onion-hops', '7 mix-delay'])
})

test('a policy is judged', slow, async () => {
  const { found } = await judge('policy.toml', [
    ...['[roles.guest]', 'sends = []', 'receives = []', 'lends = true'],
    ...['[response]', 'onEvidence = "log"', 'blockedPercentMax = 100', 'unblockedMin = 0'],
  ])
  assert.deepEqual(found, ['4 stranger-rights', '6 abuse-tracking', '7 alarms-block-all'])
})

test('a call without options says what the linter needs', slow, () =>
  assert.rejects(lint(undefined as never), /needs one of the first four/),
)

test('a post-quantum key without a requirement is noted, and so is the reverse', slow, async () => {
  const [key, rule] = ['keys.postQuantum = "ml-dsa-65"', 'session.postQuantumPeers = "require"']
  for (const lines of [[key], [rule], [key, rule]]) {
    const { found } = await judge('quantum.toml', lines)
    assert.deepEqual(found, lines.length === 1 ? ['1 post-quantum-authentication'] : [])
  }
})

test('of an authority, the keys are judged, and its own files are no settings', slow, async () => {
  const authority = join(folder, 'site', 'ca')
  mkdirSync(join(authority, 'keys'), { recursive: true })
  writeFileSync(join(authority, 'register.sqlite'), '')
  writeFileSync(join(authority, 'members.json'), '{ "home": "ann", "authority": "a" }')
  writeFileSync(join(authority, 'keys', 'root-1.key'), '{}')
  for (const mode of [0o600, 0o644]) {
    chmodSync(join(authority, 'keys', 'root-1.key'), mode)
    const { issues } = await lint({ paths: [join(folder, 'site')] })
    assert.deepEqual(
      issues.map(({ rule }) => rule),
      mode === 0o600 ? [] : ['secret-readable'],
    )
  }
})

test('settings that undo each other are found', slow, async () => {
  const attested = ['certificates.attestedRoles = ["worker"]', 'certificates.admission = "require"']
  const narrow = [...attested, 'certificates.roles = ["worker", "observer"]']
  const rekor = ['audit.mode = "required"', 'audit.rekorUrl = "http://rekor.example"']
  const keyed = [...rekor, 'audit.rekorKeyFile = "rekor.pem"']
  const visits = ['credentials.accept = ["real-time"]']
  for (const [rule, lines, status] of [
    ['attestation-bypass', [...attested, 'certificates.roles = ["member"]'], 'failed'],
    [
      'attestation-bypass',
      ['certificates.attestedRoles = ["member"]', attested[1] ?? ''],
      'failed',
    ],
    ['attestation-bypass', narrow, 'passed'],
    ['attestation-bypass', [...narrow, 'mesh.admission = "accept"'], 'failed'],
    ['attestation-bypass', [...narrow, ...visits, 'credentials.roles = ["member"]'], 'failed'],
    ['anchor-unverified', rekor, 'failed'],
    ['anchor-unverified', keyed, 'passed'],
    ['anchor-unverified', [...keyed, 'audit.timestampUrl = "http://time.example"'], 'failed'],
    ['fips-conflict', [...visits, 'crypto.isFips = true'], 'failed'],
    ['fips-conflict', visits, 'passed'],
  ] as const)
    assert.equal((await judge('myelin.toml', lines)).statusOf(rule), status, lines.join())
})

test('each result in SARIF has a file, and none is waived', slow, async () => {
  const flags = { 'session.requireHybrid': 'false', 'onion.hops': '1' }
  const results = await lint({
    sources: { files: [], environment: {}, flags },
    waivers: { 'onion-hops': 'a test' },
  })
  const [run] = Object(toSarif(results)).runs
  assert.equal(run.results.length, 1)
  assert.equal(run.results[0].locations[0].physicalLocation.artifactLocation.uri, 'myelin.toml')
  assert.match(JSON.stringify(run.invocations), /Waived \(a test\)/)
})
