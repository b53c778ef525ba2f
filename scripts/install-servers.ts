// Installs the programs of others that tests use as judges and peers: from Debian, PyPI, npm, conda-forge or their
// makers' source, whichever this machine can have. What is missing afterwards is said, and the tests that need it are skipped
// aloud: this never fails, but `npm test -- --strict` does then.
//
//   npm run install:servers                what is ready to run
//   npm run install:servers -- --build     what must be compiled, too: takes minutes, once for each user
//   npm run install:servers -- --newest    also the newest etcd and NATS, for: npm run lab -- stores
//   npm run install:servers -- --collector also an OpenTelemetry Collector, for: npm run lab -- servers

import { type ExecFileSyncOptions, execFileSync } from 'node:child_process'
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { delimiter, isAbsolute, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { toolsFolder } from '@myelin/testkit'
import { tlcArtifact, tlcPath } from '../lab/specs/tla.ts'
import { goPeerPath, goPeerSource } from '../packages/libp2p/test/go-peer.ts'
import { installFipsProvider } from './install-fips-provider.ts'
import { installVdafVectors } from './install-vdaf-vectors.ts'

interface Server {
  readonly package: string
  /** By this program, or another file, it is known to be there. */
  readonly program: string
  readonly for: string
}

const fromDebian: readonly Server[] = [
  { package: 'openssl', program: 'openssl', for: 'certificates, revocation, TLS, signatures' },
  { package: 'softhsm2', program: 'softhsm2-util', for: 'keys on PKCS#11 tokens' },
  { package: 'opensc', program: 'pkcs11-tool', for: 'what a token says of its keys' },
  { package: 'swtpm', program: 'swtpm', for: 'keys and quotes of a TPM' },
  { package: 'tpm2-tools', program: 'tpm2', for: 'keys and quotes of a TPM' },
  { package: 'nftables', program: 'nft', for: 'firewall rules' },
  { package: 'iptables', program: 'iptables', for: 'firewall rules' },
  { package: 'miniupnpd', program: 'miniupnpd', for: 'routers that open ports on request' },
  { package: 'haproxy', program: 'haproxy', for: 'the example of a deployment' },
  { package: 'nginx-light', program: 'nginx', for: 'agents behind web sites' },
  { package: 'android-boringssl', program: 'bssl-tool', for: 'TLS with BoringSSL' },
  { package: 'pebble', program: 'pebble', for: 'certificates by ACME' },
  { package: 'docker-compose', program: 'docker-compose', for: 'the example of a deployment' },
  { package: 'prometheus', program: 'promtool', for: 'alerts' },
  { package: 'nats-server', program: 'nats-server', for: 'mail in NATS JetStream' },
  { package: 'etcd-server', program: 'etcd', for: 'clusters that keep everything in etcd' },
  { package: 'etcd-client', program: 'etcdctl', for: 'keys as other clients of etcd read them' },
  { package: 'mosquitto', program: 'mosquitto', for: 'the bridge to MQTT' },
  { package: 'redis-server', program: 'redis-server', for: 'mail in Redis Streams' },
  { package: 'tshark', program: 'tshark', for: 'bundles as others read them' },
  { package: 'lz4', program: 'lz4', for: 'compression' },
  { package: 'zstd', program: 'zstd', for: 'compression' },
  { package: 'spin', program: 'spin', for: 'specifications' },
  { package: 'tor', program: 'tor', for: 'the names of dark domains' },
  { package: 'strace', program: 'strace', for: 'disks that fail' },
  { package: 'fish', program: 'fish', for: 'completion' },
  { package: 'iproute2', program: 'ip', for: 'networks of their own' },
  {
    package: 'gnustep-make libgnustep-base-dev gobjc',
    program: 'gnustep-config',
    for: 'Objective-C',
  },
  { package: 'systemd', program: 'systemd-analyze', for: 'the file of a service' },
  { package: 'libjavascriptcoregtk-4.0-bin', program: 'jsc', for: 'agents in the engine of iOS' },
  { package: 'procps', program: 'ps', for: 'the runner' },
  { package: 'zsh', program: 'zsh', for: 'completion' },
  {
    package: 'python3-prometheus-client',
    program: '/usr/lib/python3/dist-packages/prometheus_client',
    for: 'OpenMetrics',
  },
]

/** Large, so it has a time limit of its own and delays nothing else. */
const browsers: readonly Server[] = [
  { package: 'chromium', program: 'chromium', for: 'the dashboard' },
]

/** A Python that a distribution manages takes none of them. */
const fromPython: readonly (Server & { readonly module?: string })[] = [
  { package: 'spdx-tools', program: 'pyspdxtools', for: 'the bill of materials' },
  {
    package: 'kubernetes-validate',
    program: 'kubernetes-validate',
    for: 'the deployment on Kubernetes',
  },
  {
    package: 'cryptography>=47',
    program: 'python3',
    module: 'cryptography.hazmat.primitives.asymmetric.mlkem',
    for: 'a peer in Python',
  },
  {
    package: 'a2a-sdk[http-server]>=1.1',
    program: 'python3',
    module: 'a2a.client',
    for: 'A2A as the SDK for Python speaks it',
  },
  { package: 'uvicorn', program: 'python3', module: 'uvicorn', for: 'an A2A server in Python' },
  { package: 'cwt', program: 'python3', module: 'cwt', for: 'receipts' },
  { package: 'aioquic', program: 'python3', module: 'aioquic', for: 'QUIC as others speak it' },
  { package: 'bumble', program: 'python3', module: 'bumble', for: 'Bluetooth controllers' },
  { package: 'ruff', program: 'ruff', for: 'the style of the Python package' },
  { package: 'mypy', program: 'mypy', for: 'the types of the Python package' },
  { package: 'safetensors[numpy]', program: 'python3', module: 'safetensors.numpy', for: 'arrays' },
  { package: 'onnxruntime', program: 'python3', module: 'onnxruntime', for: 'models as ONNX' },
  { package: 'flwr', program: 'python3', module: 'flwr', for: 'clients of Flower' },
  { package: 'dp-accounting', program: 'python3', module: 'dp_accounting', for: 'privacy budgets' },
  { package: 'tenseal==0.3.16', program: 'python3', module: 'tenseal', for: 'encrypted inference' },
  { package: 'zstandard', program: 'python3', module: 'zstandard', for: 'what TenSEAL saves' },
]

/** What Debian lacks or has too old, under a name that hides nothing of the system's. */
const fromConda: readonly (Server & { readonly original?: string })[] = [
  { package: 'vault', program: 'vault', for: 'keys in Vault' },
  { package: 'kubernetes-client', program: 'kubectl', for: 'the deployment on Kubernetes' },
  {
    package: 'openssl>=3.5',
    program: 'openssl-hybrid',
    original: 'openssl',
    for: 'post-quantum TLS',
  },
]

/** Too large for every checkout. `file` is the program inside the package. */
const fromNpm: readonly (Server & { readonly file: string })[] = [
  ...['anvil', 'cast'].map((program) => ({
    package: `@foundry-rs/${program}-linux-${process.arch === 'x64' ? 'amd64' : process.arch}@1.7.1`,
    ...{ program, file: `bin/${program}`, for: 'grants by contract' },
  })),
  { package: 'solc@0.8.39', program: 'solcjs', file: 'solc.js', for: 'the contract of grants' },
]

const tools = toolsFolder()
const fipsProvider: Server = {
  package: 'openssl-provider-fips',
  program: join(tools, 'fips', 'fips.cnf'),
  for: 'FIPS mode',
}

const vdafVectors: Server = {
  package: 'prio',
  program: join(tools, 'vdaf-18'),
  for: 'the published vectors of Prio3',
}

const toBuild: readonly (Server & {
  readonly command: readonly [string, ...string[]]
  readonly folder?: string
  readonly environment?: Readonly<Record<string, string>>
})[] = [
  {
    package: 'quickjs-ng',
    program: join(tools, 'embed', 'libmyelin_embed.a'),
    for: 'agents inside apps',
    command: ['npm', 'run', '-s', 'embed', '--', '--into', join(tools, 'embed')],
    folder: join(import.meta.dirname, '..'),
  },
  {
    package: 'go-libp2p',
    program: goPeerPath(),
    for: 'libp2p as others speak it',
    command: ['go', 'build', '-o', goPeerPath(), '.'],
    folder: goPeerSource,
  },
  {
    package: 'quic-go',
    program: 'quic-go-peer',
    for: 'QUIC as quic-go speaks it',
    command: ['go', 'build', '-o', join(tools, 'bin', 'quic-go-peer'), '.'],
    folder: join(import.meta.dirname, '..', 'packages', 'transport', 'test', 'quic-go'),
  },
  {
    package: 'etcd-benchmark',
    program: 'etcd-benchmark',
    for: 'speed beside etcd',
    command: [
      ...(['go', 'build', '-o', join(tools, 'bin', 'etcd-benchmark')] as const),
      'go.etcd.io/etcd/v3/tools/benchmark',
    ],
    folder: join(import.meta.dirname, '..', 'lab', 'bench', 'consensus', 'etcd-benchmark'),
  },
  {
    package: 'rekor-tiles',
    program: 'rekor-server',
    for: 'anchors in Rekor',
    command: [
      ...(['go', 'build', '-o', join(tools, 'bin', 'rekor-server')] as const),
      'github.com/sigstore/rekor-tiles/v2/cmd/rekor-server/posix',
    ],
    folder: join(import.meta.dirname, 'rekor'),
  },
  {
    package: 'zkryptium',
    program: 'zkryptium-peer',
    for: 'BBS proofs of another implementation',
    command: ['cargo', 'install', '--debug', '--locked', '--root', tools, '--path', '.'],
    folder: join(import.meta.dirname, '..', 'packages', 'bbs', 'test', 'zkryptium'),
    environment: { CARGO_TARGET_DIR: join(tools, 'zkryptium-build'), CARGO_PROFILE_DEV_DEBUG: '0' },
  },
  {
    package: 'tlc',
    program: tlcPath,
    for: 'specifications in TLA+',
    command: ['mvn', 'dependency:copy', `-Dartifact=${tlcArtifact}`, `-DoutputDirectory=${tools}`],
  },
  {
    package: 'dtn7',
    program: 'dtnd',
    for: 'bundles with dtn7-rs',
    // Not optimised: it is quick enough for tests, and built in a fraction of the time.
    command: ['cargo', 'install', '--debug', '--locked', '--root', tools, 'dtn7@0.21.0'],
    // What was compiled when a build is interrupted serves the next one.
    environment: { CARGO_TARGET_DIR: join(tools, 'dtn7-build'), CARGO_PROFILE_DEV_DEBUG: '0' },
  },
]

/** No test needs them. Their versions are in the go.mod of that folder. */
const newest: typeof toBuild = Object.entries({
  'etcd-newest': 'go.etcd.io/etcd/server/v3',
  'nats-server-newest': 'github.com/nats-io/nats-server/v2',
}).map(([program, source]) => ({
  ...{ package: program, program, for: 'clusters on the newest servers' },
  command: ['go', 'build', '-o', join(tools, 'bin', program), source],
  folder: join(import.meta.dirname, '..', 'lab', 'faults', 'stores', 'newest'),
}))

/** No test needs it. */
const collector: (typeof toBuild)[number] = {
  ...{ package: 'otelcol', program: 'otelcol', for: 'a collector of traces in trouble' },
  command: ['go', 'build', '-o', join(tools, 'bin', 'otelcol'), '.'],
  folder: join(import.meta.dirname, '..', 'lab', 'faults', 'servers', 'collector'),
}

/** A network that is not there is given up soon; an installation that has begun gets its time. */
const network = ['Acquire::Retries=0', 'Acquire::http::Timeout=10', 'Acquire::https::Timeout=10']
const timeoutMs = 600_000
const buildMs = 900_000

const { values } = parseArgs({
  options: {
    build: { type: 'boolean', default: false },
    newest: { type: 'boolean' },
    collector: { type: 'boolean' },
  },
})
process.env.PATH = [process.env.PATH, join(tools, 'bin')].join(delimiter)
const all = [...fromDebian, ...browsers, ...fromPython, ...fromConda, ...fromNpm, ...toBuild]
all.push(fipsProvider, vdafVectors)
if (values.newest) all.push(...newest)
if (values.collector) all.push(collector)
const before = all.filter(isMissing)
installFromDebian(fromDebian.filter(isMissing))
installFromDebian(browsers.filter(isMissing))
installFromPython(fromPython.filter(isMissing))
installFromConda(fromConda.filter(isMissing))
installFromNpm(fromNpm.filter(isMissing))
if (isMissing(fipsProvider)) attempt(() => installFipsProvider(fipsProvider.program, network))
if (isMissing(vdafVectors)) attempt(() => installVdafVectors(vdafVectors.program))
if (values.build) for (const server of toBuild.filter(isMissing)) build(server)
if (values.newest) for (const server of newest) build(server)
if (values.collector) build(collector)
const after = all.filter(isMissing)
const installed = before.filter((server) => !after.includes(server)).map((server) => server.package)
if (installed.length > 0) console.log(`servers: installed ${installed.join(', ')}`)
for (const server of after) {
  const hint = toBuild.some((one) => one === server) && !values.build ? ' (--build makes it)' : ''
  console.log(`servers: no ${server.package}${hint}; tests of ${server.for} are skipped`)
}
if (after.length === 0) console.log('servers: all are there')

function isMissing({ program, module }: { readonly program: string; readonly module?: string }) {
  if (module !== undefined) return !run('python3', ['-c', `import ${module}`])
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

function installFromPython(servers: readonly Server[]): void {
  if (servers.length > 0) run('python3', ['-m', 'pip', 'install', '--quiet', ...namesOf(servers)])
}

function installFromConda(servers: typeof fromConda): void {
  mkdirSync(join(tools, 'bin'), { recursive: true })
  for (const { package: name, program, original = program } of servers) {
    const folder = join(tools, program)
    rmSync(folder, { recursive: true, force: true })
    if (!run('micromamba', ['create', '-y', '-p', folder, '-c', 'conda-forge', name])) continue
    const link = join(tools, 'bin', program)
    rmSync(link, { force: true })
    symlinkSync(join(folder, 'bin', original), link)
  }
}

function installFromNpm(servers: typeof fromNpm): void {
  for (const { package: named, program, file } of servers) {
    const folder = join(tools, program)
    if (!run('npm', ['install', '--prefix', folder, '--ignore-scripts', named])) continue
    const installed = join(folder, 'node_modules', named.slice(0, named.lastIndexOf('@')), file)
    const link = join(tools, 'bin', program)
    chmodSync(installed, 0o755)
    rmSync(link, { force: true })
    symlinkSync(installed, link)
  }
}

function attempt(install: () => void): void {
  try {
    install()
  } catch {
    // It is named below among what is missing.
  }
}

function build({ package: name, command, folder, environment }: (typeof toBuild)[number]): void {
  const [program, ...words] = command
  if (!isThere(program)) return
  console.log(`servers: building ${name}; this takes some minutes`)
  run(program, words, { cwd: folder, env: { ...process.env, ...environment }, timeout: buildMs })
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
