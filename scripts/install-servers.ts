// Installs the third-party tools that tests use as oracles and peers: from Debian, PyPI, npm, conda-forge or their
// makers' source, whichever this machine can have. What is missing afterwards is said, and the tests that need it are skipped
// aloud: this fails only with TEST_STRICT=1, as in `.ci/long`.
//
//   npm run install:servers                what is ready to run
//   npm run install:servers -- --build     what must be compiled, too: takes minutes, once for each user
//   npm run install:servers -- --only NAME just one of those that --build makes, such as axe-core
//   npm run install:servers -- --pytorch   also PyTorch and Transformers, for the stages with language models
//   npm run install:servers -- --newest    also the newest etcd and NATS, for: npm run lab -- stores
//   npm run install:servers -- --collector also an OpenTelemetry Collector, for the lab's servers and deploys

import { type ExecFileSyncOptions, execFileSync, spawnSync } from 'node:child_process'
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, delimiter, isAbsolute, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { toolsFolder } from '@myelin/testkit'
import { pythonWithTransformers } from '../lab/trials/science-python.ts'
import { installFipsProvider } from './install-fips-provider.ts'
import { installVdafVectors } from './install-vdaf-vectors.ts'
import {
  browsers,
  collector,
  fipsProvider,
  fromCondaForge,
  fromDebian,
  fromNpm,
  newest,
  type Server,
  toBuild,
  vdafVectors,
  type Wheel,
  wheels,
} from './programs/catalogue.ts'
import { fromConda, fromPypi } from './programs/versions.ts'

const tools = toolsFolder()
/** An empty file for each program and version that was installed into the folder of tools. */
const marks = join(tools, 'versions')
/** A network that is not there is given up soon; an installation that has begun gets its time. */
const network = ['Acquire::Retries=0', 'Acquire::http::Timeout=10', 'Acquire::https::Timeout=10']
const timeoutMs = 600_000
const buildMs = 900_000

const { values } = parseArgs({
  options: {
    build: { type: 'boolean', default: false },
    only: { type: 'string' },
    pytorch: { type: 'boolean' },
    newest: { type: 'boolean' },
    collector: { type: 'boolean' },
  },
})
process.env.PATH = [join(tools, 'bin'), process.env.PATH].join(delimiter)
if (values.only !== undefined) {
  const server = toBuild.find((one) => one.package === values.only)
  if (server === undefined)
    throw new Error(`--only takes one of: ${toBuild.map((one) => one.package).join(', ')}`)
  if (isDue(server)) build(server)
  process.exit(Number(isDue(server)))
}
const all = [...fromDebian, ...browsers, ...fromCondaForge, ...fromNpm, ...toBuild]
all.push(fipsProvider, vdafVectors)
if (values.newest) all.push(...newest)
if (values.collector) all.push(collector)
const before = [...all.filter(isDue), ...missingWheels()]
installFromDebian(fromDebian.filter(isMissing))
installFromDebian(browsers.filter(isMissing))
installFromPython(missingWheels())
installFromConda(fromCondaForge.filter(isDue))
installFromNpm(fromNpm.filter(isDue))
if (isMissing(fipsProvider)) attempt(() => installFipsProvider(fipsProvider.program, network))
if (isMissing(vdafVectors)) attempt(() => installVdafVectors(vdafVectors.program))
if (values.build) for (const server of toBuild.filter(isDue)) build(server)
if (values.newest) for (const server of newest) build(server)
if (values.collector) build(collector)
const after = [...all.filter(isDue), ...missingWheels()]
const installed = before.filter((server) => !after.includes(server)).map((server) => server.package)
if (installed.length > 0) console.log(`servers: installed ${installed.join(', ')}`)
for (const server of after) {
  const hint = toBuild.some((one) => one === server) && !values.build ? ' (--build makes it)' : ''
  console.log(`servers: no ${server.package} at its version${hint}; tests of ${server.for} need it`)
}
if (after.length === 0) console.log('servers: all are there')
else if (process.env.TEST_STRICT === '1') process.exitCode = 1
if (values.pytorch) pythonWithTransformers()

/** It is missing, or has another version than it should. */
function isDue(server: Server): boolean {
  return isMissing(server) || (server.version !== undefined && !existsSync(markOf(server)))
}

function markOf({ program, version }: Server): string {
  return join(marks, basename(program), version ?? 'any')
}

function mark(server: Server): void {
  const folder = join(markOf(server), '..')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  writeFileSync(markOf(server), '')
}

function missingWheels(): readonly Wheel[] {
  const { stdout } = spawnSync('python3', ['-m', 'pip', 'list', '--format=freeze'])
  const installed = `${stdout}`.toLowerCase().replaceAll('_', '-').split(/\r?\n/)
  return wheels.filter(({ package: name }) => !installed.includes(fromPypi(name)))
}

function isMissing({ program }: Server): boolean {
  return isAbsolute(program) ? !existsSync(program) : !isThere(program)
}

function isThere(program: string): boolean {
  return (process.env.PATH ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(resolve(folder, program), constants.X_OK)
      return true
    } catch {
      return false
    }
  })
}

function namesOf(servers: readonly Server[]): readonly string[] {
  return servers.flatMap((server) => server.package.split(' '))
}

function installFromDebian(servers: readonly Server[]): void {
  if (servers.length === 0) return
  if (process.getuid?.() !== 0 || !isThere('apt-get')) {
    console.log(`servers: to install them, as root: apt-get install ${namesOf(servers).join(' ')}`)
    return
  }
  const get = ['install', '--yes', '--no-install-recommends', ...namesOf(servers)]
  // Without an update first: the lists are mostly there, and then this takes seconds.
  if (!runApt(get) && runApt(['update'])) runApt(get)
}

function runApt(args: readonly string[]): boolean {
  return run('apt-get', ['-qq', ...network.flatMap((option) => ['-o', option]), ...args])
}

/** All are named, or pip might replace one of them for the sake of another. */
function installFromPython(missing: readonly Wheel[]): void {
  const pinned = wheels.map(({ package: name, extra }) => fromPypi(name, extra))
  if (missing.length > 0) run('python3', ['-m', 'pip', 'install', '--quiet', ...pinned])
}

function installFromConda(servers: typeof fromCondaForge): void {
  mkdirSync(join(tools, 'bin'), { recursive: true })
  for (const server of servers) {
    const { package: name, program, original = program } = server
    // The version that is there stays in use if this one cannot be had.
    const folder = join(tools, `${program}-${server.version}`)
    rmSync(folder, { recursive: true, force: true })
    if (!run('micromamba', ['create', '-y', '-p', folder, '-c', 'conda-forge', fromConda(name)]))
      continue
    const link = join(tools, 'bin', program)
    rmSync(link, { force: true })
    symlinkSync(join(folder, 'bin', original), link)
    mark(server)
  }
}

function installFromNpm(servers: typeof fromNpm): void {
  for (const server of servers) {
    const { package: name, version, program, file } = server
    const folder = join(tools, program)
    if (!run('npm', ['install', '--prefix', folder, '--ignore-scripts', `${name}@${version}`]))
      continue
    const installed = join(folder, 'node_modules', name, file)
    const link = join(tools, 'bin', program)
    chmodSync(installed, 0o755)
    rmSync(link, { force: true })
    symlinkSync(installed, link)
    mark(server)
  }
}

function attempt(install: () => void): void {
  try {
    install()
  } catch {
    // It is named below among what is missing.
  }
}

function build(server: (typeof toBuild)[number]): void {
  const { package: name, command, folder, environment } = server
  const [program, ...words] = command
  if (!isThere(program)) return
  console.log(`servers: building ${name}; this takes some minutes`)
  const env = { ...process.env, ...environment }
  if (run(program, words, { cwd: folder, env, timeout: buildMs })) mark(server)
}

function run(program: string, args: readonly string[], options: ExecFileSyncOptions = {}): boolean {
  try {
    const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
    execFileSync(program, args, { env, stdio: 'pipe', timeout: timeoutMs, ...options })
    return true
  } catch {
    return false
  }
}
