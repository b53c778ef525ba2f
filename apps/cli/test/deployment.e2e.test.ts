// The files of deploy/ before those who will read them: schemas and the programs themselves, as far as they run here.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { parseYaml } from '@myelin/node'
import { runTool, skipWithoutTool, verifies } from '@myelin/testkit'

const deploy = resolve(import.meta.dirname, '../../../deploy')

async function accepted(name: string, words: readonly string[], input = ''): Promise<string> {
  const { code, stdout, stderr } = await runTool(name, words, { cwd: deploy, input })
  assert.equal(code, 0, `${name} ${words.join(' ')}\n${stdout}${stderr}`)
  return stdout
}

test('Compose reads the example, and its networks keep the zones apart', {
  skip: skipWithoutTool('docker-compose'),
}, async () => {
  verifies('R186')
  const words = ['-f', 'compose.yaml', 'config', '--services']
  const services = (await accepted('docker-compose', words)).trim().split('\n').sort()
  assert.deepEqual(services, ['agent-1', 'agent-2', 'authority', 'balancer', 'prometheus'])
})

interface Composition {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly networks: Readonly<Record<string, unknown>>
        readonly environment?: Readonly<Record<string, string>>
      }
    >
  >
  readonly networks: Readonly<
    Record<string, { readonly ipam?: { readonly config: readonly { readonly subnet: string }[] } }>
  >
}

test('in the example, the balancer does not reach the metrics, and Prometheus does', {
  skip: skipWithoutTool('docker-compose'),
}, async () => {
  verifies('R186')
  const parsed = parseYaml(await accepted('docker-compose', ['-f', 'compose.yaml', 'config']))
  assert.ok(parsed.ok)
  const { services, networks } = parsed.value as Composition
  const networksOf = (service: string) => Object.keys(services[service]?.networks ?? {})
  for (const agent of ['agent-1', 'agent-2']) {
    const { environment = {} } = services[agent] ?? {}
    assert.ok(environment.MYELIN_METRICS__NAMES?.split(',').includes(agent))
    const allowed = networksOf(agent).filter((name) =>
      networks[name]?.ipam?.config.some(
        ({ subnet }) => subnet === environment.MYELIN_METRICS__ALLOW,
      ),
    )
    assert.deepEqual(allowed, networksOf('prometheus'))
    assert.equal(
      networksOf(agent).filter((name) => networksOf('balancer').includes(name)).length,
      1,
    )
  }
  assert.ok(!networksOf('balancer').some((name) => networksOf('prometheus').includes(name)))
})

test('the examples name the image of this version', () => {
  const { version } = JSON.parse(readFileSync(join(deploy, '../package.json'), 'utf8'))
  const files = ['Dockerfile', 'compose.yaml', ...globSync('kubernetes/*.yaml', { cwd: deploy })]
  const named = files.flatMap((file) => [
    ...readFileSync(join(deploy, file), 'utf8').matchAll(/(?:image:|--tag) (\S*myelin\S*)/g),
  ])
  assert.deepEqual([...new Set(named.map(([, image]) => image))], [`localhost/myelin:${version}`])
})

test('the first start makes its own PINs, which nobody else can read', {
  skip: skipWithoutTool('openssl'),
}, () => {
  verifies('R186')
  const page = readFileSync(join(deploy, 'README.md'), 'utf8')
  const start = /^umask[\s\S]*?; done$/m.exec(page)?.[0] ?? ''
  const folder = mkdtempSync(join(tmpdir(), 'myelin-start-'))
  try {
    execFileSync('sh', ['-ec', start], { cwd: folder })
    const secrets = ['token-pin', 'token-so-pin'].map((name) => join(folder, 'secrets', name))
    for (const path of [...secrets, join(folder, 'secrets/edge.pem')])
      assert.equal(statSync(path).mode & 0o777, 0o600)
    const [pin, other] = secrets.map((path) => readFileSync(path, 'utf8'))
    assert.match(pin ?? '', /^[0-9a-f]{32}\n$/)
    assert.notEqual(pin, other)
  } finally {
    rmSync(folder, { recursive: true })
  }
  assert.doesNotMatch(page, /pin \d/)
})

test('Docker Swarm takes the same file as a stack, and asks each agent for its health', {
  skip: skipWithoutTool('docker'),
}, async () => {
  verifies('R106')
  const stack = await accepted('docker', ['stack', 'config', '--compose-file', 'compose.yaml'])
  assert.equal(stack.match(/^ {4}healthcheck:/gm)?.length, 2)
})

const schemas = `
import sys, yaml, kubernetes_validate
for document in yaml.safe_load_all(sys.stdin):
    kubernetes_validate.validate(document, '1.32', strict=True)
    print(document['kind'], document['metadata']['name'])`

test('each Kubernetes object fits the schema of its kind', {
  skip:
    skipWithoutTool('kubectl') ||
    (spawnSync('python3', ['-c', 'import kubernetes_validate, yaml']).status !== 0 &&
      'no python3 with kubernetes-validate: pip install kubernetes-validate'),
}, async () => {
  verifies('R186', 'R107', 'R106')
  const objects = await accepted('kubectl', ['kustomize', deploy])
  assert.equal(objects.match(/^ +readinessProbe:/gm)?.length, 3)
  const listed = (await accepted('python3', ['-c', schemas], objects)).trim().split('\n')
  const policies = listed.filter((line) => line.startsWith('NetworkPolicy'))
  assert.deepEqual(policies.sort(), [
    'NetworkPolicy agent',
    'NetworkPolicy authority',
    'NetworkPolicy balancer',
  ])
})

test('Prometheus reads its configuration, and each alert is raised when it should be', {
  skip: skipWithoutTool('promtool'),
}, async () => {
  verifies('R161')
  await accepted('promtool', ['check', 'config', 'prometheus/prometheus.yml'])
  await accepted('promtool', ['test', 'rules', 'prometheus/alerts.test.yml'])
})

interface Dashboard {
  readonly panels: readonly {
    readonly title: string
    readonly targets: readonly { readonly expr: string }[]
  }[]
}

const dashboard = JSON.parse(readFileSync(join(deploy, 'grafana/agents.json'), 'utf8')) as Dashboard
const questions = dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))

test('the dashboard asks for metrics that there are', () => {
  verifies('R290')
  const page = readFileSync(join(deploy, '../docs/reference/metric-names.md'), 'utf8')
  const documented = new Set(page.match(/\bmyelin_\w+/g))
  const asked = questions.flatMap((question) => question.match(/\bmyelin_\w+/g) ?? [])
  assert.ok(asked.length >= 12)
  for (const name of asked)
    assert.ok(documented.has(name.replace(/_(?:bucket|sum|count)$/, '')), `${name} is none`)
})

test('Prometheus understands what the dashboard asks', {
  skip: skipWithoutTool('promtool'),
}, async () => {
  verifies('R290')
  const rules = questions.map((question, i) => ({
    record: `panel:${i}`,
    expr: question.replaceAll('$__rate_interval', '5m').replaceAll('$agent', '.*'),
  }))
  const folder = mkdtempSync(join(tmpdir(), 'myelin-dashboard-'))
  try {
    // Every JSON document is a YAML document.
    const path = join(folder, 'rules.yml')
    writeFileSync(path, JSON.stringify({ groups: [{ name: 'panels', rules }] }))
    await accepted('promtool', ['check', 'rules', path])
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test('every port that the deployment opens is in its description', () => {
  verifies('R107')
  const page = readFileSync(join(deploy, 'README.md'), 'utf8')
  const zones = ['dmz', 'internal', 'secure'].map((zone) => `kubernetes/${zone}.yaml`)
  const text = zones.map((path) => readFileSync(join(deploy, path), 'utf8')).join('\n')
  const ports = new Set([...text.matchAll(/\bport: (\d+)/g)].map(([, port]) => port))
  assert.ok(ports.size >= 6)
  for (const port of ports) assert.match(page, new RegExp(`^\\| ${port} \\|`, 'm'))
})
