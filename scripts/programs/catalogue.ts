// The third-party tools that tests use as oracles and peers, by where they come from. versions.ts has their versions.

import { join } from 'node:path'
import { axe } from '@myelin/fixtures/assistants/axe'
import { mcpPrograms } from '@myelin/fixtures/shares/mcp-programs'
import { goPeerPath, goPeerSource } from '@myelin/fixtures/transports/go-peer'
import { toolsFolder } from '@myelin/testkit'
import { libraries } from '../../lab/faults/deploys/libraries.ts'
import { tlcArtifact, tlcPath } from '../../lab/specs/tla.ts'
import { chatLibraries } from '../../lab/trials/chat/libraries.ts'
import { type CondaPackage, fromPypi, type PypiPackage, versions } from './versions.ts'

const root = join(import.meta.dirname, '..', '..')
const tools = toolsFolder()

export interface Server {
  readonly package: string
  /** By this program, or another file, it is known to be there. */
  readonly program: string
  readonly for: string
  /** What the installer puts into the folder of tools is installed anew when this changes. */
  readonly version?: string
}

export const fromDebian: readonly Server[] = [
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
  { package: 'squid', program: 'squid', for: 'agents behind a proxy' },
  { package: 'android-boringssl', program: 'bssl-tool', for: 'TLS with BoringSSL' },
  { package: 'pebble', program: 'pebble', for: 'certificates by ACME' },
  { package: 'debootstrap', program: 'debootstrap', for: 'the bases of containers' },
  { package: 'buildah', program: 'buildah', for: 'the container image' },
  {
    package: 'podman runc netavark aardvark-dns',
    program: 'podman',
    for: 'the example of Compose',
  },
  { package: 'systemd-container', program: 'systemd-nspawn', for: 'services under systemd' },
  { package: 'prometheus', program: 'promtool', for: 'alerts' },
  { package: 'nats-server', program: 'nats-server', for: 'mail in NATS JetStream' },
  { package: 'etcd-server', program: 'etcd', for: 'clusters that keep everything in etcd' },
  { package: 'etcd-client', program: 'etcdctl', for: 'keys as other clients of etcd read them' },
  { package: 'mosquitto', program: 'mosquitto', for: 'the bridge to MQTT' },
  { package: 'redis-server', program: 'redis-server', for: 'mail in Redis Streams' },
  { package: 'postgresql', program: 'pg_ctlcluster', for: 'the speed of steps beside DBOS' },
  { package: 'tshark', program: 'tshark', for: 'bundles as others read them' },
  { package: 'lz4', program: 'lz4', for: 'compression' },
  { package: 'zstd', program: 'zstd', for: 'compression' },
  { package: 'spin', program: 'spin', for: 'specifications' },
  { package: 'tor', program: 'tor', for: 'the names of dark domains' },
  { package: 'faketime', program: 'faketime', for: 'a clock in the future' },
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
  { package: 'openssh-server', program: 'sshd', for: 'files beside scp' },
  { package: 'rsync', program: 'rsync', for: 'small files beside rsync' },
  { package: 'util-linux', program: 'setpriv', for: 'a command without new privileges' },
  { package: 'procps', program: 'ps', for: 'the runner' },
  { package: 'zsh', program: 'zsh', for: 'completion' },
  {
    package: 'python3-prometheus-client',
    program: '/usr/lib/python3/dist-packages/prometheus_client',
    for: 'OpenMetrics',
  },
]

/** Large, so it has a time limit of its own and delays nothing else. */
export const browsers: readonly Server[] = [
  { package: 'chromium', program: 'chromium', for: 'the dashboard' },
]

export interface Wheel {
  readonly package: PypiPackage
  readonly extra?: string
  readonly for: string
}

/** A Python that a distribution manages takes none of them. */
export const wheels: readonly Wheel[] = [
  { package: 'spdx-tools', for: 'the bill of materials' },
  { package: 'kubernetes-validate', for: 'the deployment on Kubernetes' },
  { package: 'cryptography', for: 'a peer in Python' },
  { package: 'a2a-sdk', extra: 'http-server', for: 'A2A as the SDK for Python speaks it' },
  { package: 'uvicorn', for: 'an A2A server in Python' },
  { package: 'uvloop', for: 'workflows in another event loop' },
  { package: 'cwt', for: 'receipts' },
  { package: 'aioquic', for: 'QUIC as others speak it' },
  { package: 'bumble', for: 'Bluetooth controllers' },
  { package: 'numpy', for: 'arrays' },
  { package: 'safetensors', for: 'files of arrays' },
  { package: 'onnxruntime', for: 'models as ONNX' },
  { package: 'flwr', for: 'clients of Flower' },
  { package: 'pycrdt', for: 'documents in vaults' },
  { package: 'pydantic', for: 'contracts' },
  { package: 'opentelemetry-sdk', for: 'traces' },
  { package: 'dp-accounting', for: 'privacy budgets' },
  { package: 'tenseal', for: 'encrypted inference' },
  { package: 'zstandard', for: 'what TenSEAL saves' },
]

export interface CondaServer extends Server {
  readonly package: CondaPackage
  /** The name of the program inside the package. */
  readonly original?: string
}

/** What Debian lacks or has too old, under a name that hides nothing of the system's. */
export const fromCondaForge: readonly CondaServer[] = (
  [
    { package: 'actionlint', program: 'actionlint', for: 'the workflows for GitHub' },
    { package: 'docker-cli', program: 'docker', for: 'the deployment on Docker Swarm' },
    { package: 'docker-compose', program: 'docker-compose', for: 'the example of Compose' },
    { package: 'vault', program: 'vault', for: 'keys in Vault' },
    { package: 'kubernetes-client', program: 'kubectl', for: 'the deployment on Kubernetes' },
    { package: 'openssl', program: 'openssl-hybrid', original: 'openssl', for: 'post-quantum TLS' },
  ] as const
).map((server) => ({ ...server, version: versions.conda[server.package] }))

/** Too large for every checkout. `file` is the program inside the package. */
export const fromNpm: readonly (Server & { readonly file: string })[] = [
  ...['anvil', 'cast'].map((program) => ({
    package: `@foundry-rs/${program}-linux-${process.arch === 'x64' ? 'amd64' : process.arch}`,
    version: versions.npm['@foundry-rs'],
    program,
    file: `bin/${program}`,
    for: 'grants by contract',
  })),
  {
    package: 'solc',
    version: versions.npm.solc,
    program: 'solcjs',
    file: 'solc.js',
    for: 'the contract of grants',
  },
]

export const fipsProvider: Server = {
  package: 'openssl-provider-fips',
  program: join(tools, 'fips', 'fips.cnf'),
  for: 'FIPS mode',
}

export const vdafVectors: Server = {
  package: 'prio',
  program: join(tools, 'vdaf-18'),
  for: 'the published vectors of Prio3',
}

const mcpForNode = Object.entries(versions.npm)
  .filter(([name]) => /^(?:ai$|@ai-sdk\/(?!react)|@modelcontextprotocol)/.test(name))
  .map((pinned) => pinned.join('@'))
const mcpForPython = [
  // Without this, pip 23 finds no solution.
  fromPypi('fastmcp'),
  ...(['mcp', 'openai-agents', 'langgraph'] as const).map((name) => fromPypi(name)),
  ...(['pydantic-ai-slim', 'langchain'] as const).map((name) => fromPypi(name, 'mcp')),
]

const chatForNode = chatLibraries.names.map((name) => `${name}@${versions.npm[name]}`)

const tracesForNode = (
  ['@opentelemetry/sdk-node', '@opentelemetry/instrumentation-http'] as const
).map((name) => `${name}@${versions.npm[name]}`)
const notesForPython = (
  ['pydantic', 'opentelemetry-distro', 'opentelemetry-exporter-otlp-proto-http'] as const
).map((name) => fromPypi(name))

export const toBuild: readonly (Server & {
  readonly command: readonly [string, ...string[]]
  readonly folder?: string
  readonly environment?: Readonly<Record<string, string>>
})[] = [
  {
    package: 'mcp-for-node',
    version: mcpForNode.join(' '),
    program: join(mcpPrograms.modules, 'ai'),
    for: 'clients and servers of MCP, and the AI SDK',
    command: ['npm', 'install', '--ignore-scripts', '--prefix', mcpPrograms.folder, ...mcpForNode],
  },
  {
    package: 'axe-core',
    version: versions.npm['axe-core'],
    program: axe.script,
    for: 'the accessibility of the dashboard',
    command: [
      'npm',
      'install',
      '--ignore-scripts',
      '--prefix',
      axe.folder,
      `axe-core@${versions.npm['axe-core']}`,
    ],
  },
  {
    package: 'mcp-for-python',
    version: mcpForPython.join(' '),
    program: join(mcpPrograms.python, 'mcp'),
    for: 'the client of MCP and the agent frameworks in Python',
    command: [
      'python3',
      '-m',
      'pip',
      'install',
      '-qU',
      '--target',
      mcpPrograms.python,
      ...mcpForPython,
    ],
  },
  {
    package: 'chat-for-node',
    version: chatForNode.join(' '),
    program: join(chatLibraries.modules, 'vite'),
    for: 'the example of a chat',
    command: [
      'npm',
      'install',
      '--ignore-scripts',
      '--prefix',
      chatLibraries.folder,
      ...chatForNode,
    ],
  },
  {
    package: 'research-agent-for-node',
    version: tracesForNode.join(' '),
    program: libraries.openTelemetry,
    for: 'the traces of the reference application',
    command: ['npm', 'install', '--ignore-scripts', '--prefix', libraries.folder, ...tracesForNode],
  },
  {
    package: 'research-agent-for-python',
    version: notesForPython.join(' '),
    program: libraries.instrument,
    for: 'the Python worker of the reference application',
    command: ['python3', '-m', 'pip', 'install', '-qU', '-t', libraries.python, ...notesForPython],
  },
  {
    package: 'quickjs-ng',
    version: versions.cargo['rquickjs-sys'],
    program: join(tools, 'embed', 'libmyelin_embed.a'),
    for: 'agents inside apps',
    command: ['npm', 'run', '-s', 'embed', '--', '--into', join(tools, 'embed')],
    folder: root,
  },
  {
    package: 'go-libp2p',
    version: versions.go['github.com/libp2p/go-libp2p'],
    program: goPeerPath(),
    for: 'libp2p as others speak it',
    command: ['go', 'build', '-o', goPeerPath(), '.'],
    folder: goPeerSource,
  },
  {
    package: 'quic-go',
    version: versions.go['github.com/quic-go/quic-go'],
    program: 'quic-go-peer',
    for: 'QUIC as quic-go speaks it',
    command: ['go', 'build', '-o', join(tools, 'bin', 'quic-go-peer'), '.'],
    folder: join(root, 'packages', 'transport', 'test', 'quic-go'),
  },
  {
    package: 'etcd-benchmark',
    version: versions.go['go.etcd.io/etcd/v3'],
    program: 'etcd-benchmark',
    for: 'speed beside etcd',
    command: [
      ...(['go', 'build', '-o', join(tools, 'bin', 'etcd-benchmark')] as const),
      'go.etcd.io/etcd/v3/tools/benchmark',
    ],
    folder: join(root, 'lab', 'bench', 'consensus', 'etcd-benchmark'),
  },
  {
    package: 'rekor-tiles',
    version: versions.go['github.com/sigstore/rekor-tiles/v2'],
    program: 'rekor-server',
    for: 'anchors in Rekor',
    command: [
      ...(['go', 'build', '-o', join(tools, 'bin', 'rekor-server')] as const),
      'github.com/sigstore/rekor-tiles/v2/cmd/rekor-server/posix',
    ],
    folder: join(root, 'scripts', 'rekor'),
  },
  {
    package: 'zkryptium',
    version: versions.cargo.zkryptium,
    program: 'zkryptium-peer',
    for: 'BBS proofs of another implementation',
    command: ['cargo', 'install', '--debug', '--locked', '--root', tools, '--path', '.'],
    folder: join(root, 'packages', 'bbs', 'test', 'zkryptium'),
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
    version: versions.cargo.dtn7,
    program: 'dtnd',
    for: 'bundles with dtn7-rs',
    // Not optimised: it is quick enough for tests, and built in a fraction of the time.
    command: [
      'cargo',
      'install',
      '--debug',
      '--locked',
      '--root',
      tools,
      `dtn7@${versions.cargo.dtn7}`,
    ],
    // What was compiled when a build is interrupted serves the next one.
    environment: { CARGO_TARGET_DIR: join(tools, 'dtn7-build'), CARGO_PROFILE_DEV_DEBUG: '0' },
  },
]

/** No test needs them. Their versions are in the go.mod of that folder. */
export const newest: typeof toBuild = Object.entries({
  'etcd-newest': 'go.etcd.io/etcd/server/v3',
  'nats-server-newest': 'github.com/nats-io/nats-server/v2',
}).map(([program, source]) => ({
  package: program,
  program,
  for: 'clusters on the newest servers',
  command: ['go', 'build', '-o', join(tools, 'bin', program), source],
  folder: join(root, 'lab', 'faults', 'stores', 'newest'),
}))

/** The stage `deploys` and the table of servers in trouble need it. */
export const collector: (typeof toBuild)[number] = {
  package: 'otelcol',
  program: 'otelcol',
  for: 'a collector of traces',
  command: ['go', 'build', '-o', join(tools, 'bin', 'otelcol'), '.'],
  folder: join(root, 'lab', 'faults', 'servers', 'collector'),
}
