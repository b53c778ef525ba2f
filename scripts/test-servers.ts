// Runs the tests of outside services against other versions of their servers than the machine has: newer ones, forks, and
// those that Debian does not carry. They are installed once, below node_modules/.cache. Takes minutes, so it is no part of
// `npm test`.
//
//   npm run lab -- test-servers [NAME…]

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { type CondaPackage, fromConda, olderNats } from './programs/versions.ts'

interface Subject {
  readonly name: string
  /** Of conda-forge, or a Go module with its version. */
  readonly source: { readonly conda: CondaPackage } | { readonly go: string }
  readonly program: string
  readonly tests: readonly string[]
}

const installMs = 900_000
const testMs = 300_000
const root = resolve(import.meta.dirname, '..')
const cache = join(root, 'node_modules/.cache/myelin-servers')
const engines = [
  'integrations/engines/test/engines.e2e.test.ts',
  'runtime/node/test/relay/mail-engine.e2e.test.ts',
]
const queuesIn = (broker: string) =>
  [`${broker}-backend`, `${broker}-troubles`, 'broker-access', 'broker-operation'].map(
    (file) => `features/jobs/test/${file}.e2e.test.ts`,
  )
const redisTests = [
  ...engines,
  ...['redis', 'redis-link', 'redis-failover'].map(
    (file) => `integrations/engines/test/${file}.e2e.test.ts`,
  ),
  ...queuesIn('redis'),
]

const subjects: readonly Subject[] = [
  {
    name: 'redis-8',
    source: { conda: 'redis-server' },
    program: 'redis-server',
    tests: redisTests,
  },
  {
    name: 'valkey',
    // It answers to the names of Redis too.
    source: { conda: 'valkey-server' },
    program: 'redis-server',
    tests: redisTests,
  },
  {
    name: 'nats-2.14',
    source: { go: olderNats },
    program: 'nats-server',
    tests: [...engines, 'integrations/engines/test/nats.e2e.test.ts', ...queuesIn('nats')],
  },
  {
    name: 'vault',
    source: { conda: 'vault' },
    program: 'vault',
    tests: ['packages/keystore/test/real-vault.e2e.test.ts'],
  },
]

const wanted = process.argv.slice(2)
const unknown = wanted.filter((name) => !subjects.some((subject) => subject.name === name))
if (unknown.length > 0) {
  console.error(
    `no such server: ${unknown.join(', ')}; there are ${subjects.map(({ name }) => name).join(', ')}`,
  )
  process.exit(2)
}
const chosen = subjects.filter(({ name }) => wanted.length === 0 || wanted.includes(name))
const failed = chosen.filter((subject) => !test(subject)).map(({ name }) => name)
console.log(failed.length === 0 ? 'servers: all pass' : `servers: failed with ${failed.join(', ')}`)
process.exitCode = failed.length === 0 ? 0 : 1

function test(subject: Subject): boolean {
  const programs = install(subject)
  if (programs === undefined) {
    console.error(
      `${subject.name}: cannot be installed; it needs micromamba or go, and their registries`,
    )
    return false
  }
  console.log(`\n${subject.name}`)
  const words = ['--conditions=@myelin/source', 'scripts/test.ts', ...subject.tests]
  const env = { ...process.env, PATH: `${programs}${delimiter}${process.env.PATH}` }
  const options = { cwd: root, env, stdio: 'inherit', timeout: testMs } as const
  return spawnSync(process.execPath, words, options).status === 0
}

/** The folder of its programs. */
function install({ name, source, program }: Subject): string | undefined {
  const pinned = 'go' in source ? source.go : fromConda(source.conda)
  const folder = join(cache, `${name}-${pinned.split(/@|==/).at(-1)}`)
  const programs = join(folder, 'bin')
  if (existsSync(join(programs, program))) return programs
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(cache, { recursive: true })
  const [command, words] =
    'go' in source
      ? ['go', ['install', pinned]]
      : ['micromamba', ['create', '-y', '-p', folder, '-c', 'conda-forge', pinned]]
  const env = { ...process.env, GOBIN: programs }
  const { status } = spawnSync(command, words, { env, stdio: 'ignore', timeout: installMs })
  if (status !== 0 || !existsSync(join(programs, program))) return undefined
  return programs
}
