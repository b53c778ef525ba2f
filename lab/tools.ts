// The tools of the lab, in the groups in which `npm run lab` lists them. The comment at the top of a tool's file is its help.

export interface Tool {
  /** From the root of the repository. */
  readonly file: string
  readonly summary: string
  readonly nodeFlags?: readonly string[]
  /** It changes interfaces, routes or mounts, so it starts in namespaces of its own. */
  readonly needsOwnNetwork?: boolean
}

const quiet = ['--disable-warning=ExperimentalWarning']

export const toolGroups: Readonly<Record<string, Readonly<Record<string, Tool>>>> = {
  Benchmarks: {
    bench: {
      file: 'lab/bench/main.ts',
      summary: 'run a benchmark against other products, or list them',
    },
    'bench-keep': {
      file: 'lab/bench/tools/keep.ts',
      summary: 'run benchmarks and keep their results',
    },
    'bench-tables': {
      file: 'lab/bench/tools/tables.ts',
      summary: 'write the kept results into the docs',
    },
    'bench-guard': {
      file: 'lab/bench/tools/guard.ts',
      summary: 'compare the speed with that of an earlier commit',
    },
    'bench-network': {
      file: 'lab/bench/tools/network.ts',
      summary: 'measure round trips between two network namespaces',
    },
    'datagram-batches': {
      file: 'lab/bench/datagram-batches.ts',
      summary: 'count datagrams per second with and without batched calls',
    },
    'dashboard-search': {
      file: 'lab/bench/dashboard-search.ts',
      summary: 'time searches on the dashboard among 100,000 jobs',
    },
    'idle-heap': {
      file: 'lab/bench/idle-heap.ts',
      summary: 'list what an idle session keeps on the heap',
    },
    'path-files': {
      file: 'lab/bench/path-files.ts',
      summary: 'list the files through which a mail, a request or a message runs',
    },
    'passing-peers': {
      file: 'lab/bench/passing-peers.ts',
      summary: 'measure what thousands of peers leave behind that have come and gone',
      nodeFlags: ['--expose-gc'],
    },
    'quic-packages': {
      file: 'lab/bench/quic-packages.ts',
      summary: 'compare the QUIC packages of npm',
    },
    'roaming-cost': {
      file: 'lab/bench/roaming-cost.ts',
      summary: 'measure what roaming costs a session over TCP',
      needsOwnNetwork: true,
    },
  },
  Simulations: {
    sim: { file: 'lab/sim/main.ts', summary: 'run the deterministic scenarios under many seeds' },
    histories: {
      file: 'lab/histories/main.ts',
      summary: 'compare random calls of vaults, claims and clusters with a model',
      nodeFlags: quiet,
    },
    explore: {
      file: 'lab/sim/explore/main.ts',
      summary: 'explore every state of small Raft and PBFT clusters',
    },
    mesh: { file: 'lab/sim/mesh/main.ts', summary: 'measure a mesh of up to thousands of hosts' },
    'bounded-mesh': {
      file: 'lab/sim/bounded-mesh/main.ts',
      summary: 'simulate a mesh with bounded views, of 10,000 members that come and go',
    },
    anonymity: {
      file: 'lab/sim/mixes/main.ts',
      summary: 'run published attacks against simulated mixes',
    },
    crowd: {
      file: 'lab/sim/crowd/main.ts',
      summary: 'train a model with a thousand simulated phones',
      nodeFlags: ['--max-old-space-size=12000'],
    },
    radio: {
      file: 'lab/sim/radio-losses.ts',
      summary: 'send BitChat messages over a radio that loses frames',
    },
    detectors: {
      file: 'lab/sim/detectors.ts',
      summary: 'count the misses and false alarms of the anomaly detectors',
    },
    specs: { file: 'lab/specs/main.ts', summary: 'check the TLA+ and Promela specifications' },
  },
  Attacks: {
    fuzz: { file: 'lab/fuzz/main.ts', summary: 'fuzz the decoders' },
    misbehave: {
      file: 'lab/fuzz/misbehaviour/main.ts',
      summary: 'let peers, programs and HTTP clients misbehave towards an agent',
      nodeFlags: quiet,
    },
    hostile: {
      file: 'lab/attacks/hostile/main.ts',
      summary: 'flood a daemon and measure its memory and its honest peers',
    },
    rights: {
      file: 'lab/attacks/rights.ts',
      summary: 'try what peers may do in every state and by every route',
      nodeFlags: quiet,
    },
    dudect: {
      file: 'lab/attacks/dudect/main.ts',
      summary: 'look for timing leaks in comparisons of secrets',
    },
    probe: {
      file: 'lab/attacks/probe/main.ts',
      summary: 'try to tell HTX from a browser and a plain web site',
    },
  },
  Faults: {
    kubernetes: {
      file: 'lab/faults/kubernetes/main.ts',
      summary: 'give the manifests of deploy/ to a real API server of Kubernetes',
    },
    crash: {
      file: 'lab/faults/crash/main.ts',
      summary: 'kill a store while it writes, and check what it confirmed',
    },
    outage: {
      file: 'lab/faults/outage/main.ts',
      summary: 'kill sender, relay and receiver while mail flows',
    },
    jobs: {
      file: 'lab/faults/jobs/main.ts',
      summary: 'kill workers, submitters and the queue while jobs run',
    },
    fleet: {
      file: 'lab/faults/fleet/main.ts',
      summary: 'run 50 workers and 20 submitters at one broker, and count their commands',
    },
    stores: {
      file: 'lab/faults/stores/main.ts',
      summary: 'kill, freeze and cut off servers of etcd or NATS under a cluster',
      nodeFlags: quiet,
      needsOwnNetwork: true,
    },
    servers: {
      file: 'lab/faults/servers/main.ts',
      summary: 'kill, freeze, fill and empty each kind of server that Myelin talks to',
      nodeFlags: quiet,
    },
    'backup-size': {
      file: 'lab/faults/backup-size/main.ts',
      summary: 'measure memory and delays while a large agent is backed up',
    },
    letters: {
      file: 'lab/faults/letters.ts',
      summary: 'kill agents and assistants while they write to each other',
    },
    'mqtt-burst': {
      file: 'lab/faults/mqtt-burst.ts',
      summary: 'send through the MQTT bridge to a slow peer, during ten outages',
      nodeFlags: quiet,
    },
    soak: {
      file: 'lab/faults/soak/main.ts',
      summary: 'run two agents for a long time over a link that is cut',
    },
    'mix-soak': {
      file: 'lab/faults/mix-soak/main.ts',
      summary: 'send mail through mixes while processes are killed',
    },
    troubles: {
      file: 'lab/faults/troubles/main.ts',
      summary: 'plant troubles, see that every monitor shows them, and follow their advice',
      nodeFlags: quiet,
      needsOwnNetwork: true,
    },
    deploys: {
      file: 'lab/faults/deploys/main.ts',
      summary: 'run the reference application through three rolling deploys and a reboot',
      needsOwnNetwork: true,
    },
    storm: {
      file: 'lab/faults/storm/main.ts',
      summary: 'combine kills, full disks, restores, removals and upgrades',
      nodeFlags: quiet,
    },
  },
  Networks: {
    impair: {
      file: 'lab/networks/impair.ts',
      summary: 'put a slow or lossy link in front of an agent',
    },
    links: {
      file: 'lab/networks/links/main.ts',
      summary: 'carry data with every feature over far, slow and failing links',
      nodeFlags: quiet,
    },
    lossy: {
      file: 'lab/networks/lossy/main.ts',
      summary: 'compare the UDP transports on a lossy link',
    },
    nat: {
      file: 'lab/networks/nat/main.ts',
      summary: 'try NAT traversal behind every kind of router',
    },
    fairness: {
      file: 'lab/networks/fairness.ts',
      summary: 'let a stream over UDP compete with TCP for a link',
      needsOwnNetwork: true,
    },
  },
  Trials: {
    browser: {
      file: 'examples/browser/train.ts',
      summary: 'train a network with two tabs of your browser',
    },
    fedavg: {
      file: 'lab/trials/fedavg/main.ts',
      summary: 'compare federated averaging on MNIST with its paper',
    },
    tables: {
      file: 'lab/trials/tables/main.ts',
      summary: 'compare trainings on public tables with scikit-learn',
    },
    'table-rows': {
      file: 'lab/trials/tables/rows.ts',
      summary: 'train on ten million rows, and measure memory and time',
    },
    'table-limits': {
      file: 'lab/trials/tables/limits.ts',
      summary: 'try each limit of tables from both sides, and measure the refusals',
    },
    'training-versions': {
      file: 'lab/trials/versions/trainings.ts',
      summary: 'train with the workers and the coordinator of an earlier checkout',
    },
    'swarm-versions': {
      file: 'lab/trials/versions/swarm.ts',
      summary: 'time the demonstration beside that of an earlier checkout',
    },
    containers: {
      file: 'lab/trials/containers/main.ts',
      summary: 'build the container image, and run the example of Compose from it',
    },
    services: {
      file: 'lab/trials/services/main.ts',
      summary: 'run an agent and a worker as services under a real service manager',
    },
    pytorch: {
      file: 'lab/trials/pytorch.ts',
      summary: 'test stages and private steps with PyTorch, as the gate does',
    },
    resnet: {
      file: 'lab/trials/resnet/main.ts',
      summary: 'train a ResNet-18 from Python, and compare its mean with PyTorch',
    },
    'example-privacy': {
      file: 'lab/trials/example-privacy/main.ts',
      summary: 'hide each example of MNIST at three sites, beside Opacus on the pooled data',
    },
    'language-model': {
      file: 'lab/trials/language-model.ts',
      summary: 'train adapters for distilgpt2 at three agents, over the office link',
      nodeFlags: quiet,
    },
    'split-model': {
      file: 'lab/trials/split-model.ts',
      summary: 'split distilgpt2 over three agents, and compare it with the whole model',
    },
    chat: {
      file: 'lab/trials/chat/main.ts',
      summary: 'run the example of a chat in Chromium, through reloads, a sleep and kills',
      needsOwnNetwork: true,
    },
    'split-chat': {
      file: 'lab/trials/split-chat.ts',
      summary: 'start SmolLM2 in three stages with the command, and call it with the AI SDK',
    },
    'standing-sites': {
      file: 'lab/trials/standing-sites.ts',
      summary: 'run three experiments at three sites in namespaces, with reboots; needs root',
    },
    consortium: {
      file: 'lab/trials/consortium/main.ts',
      summary: 'follow the guide of a consortium in namespaces, up to a served adapter; needs root',
    },
    mcp: {
      file: 'lab/trials/mcp/main.ts',
      summary: 'check the MCP server with the software of others',
    },
    'go-peer': {
      file: 'lab/trials/go-peer.ts',
      summary: 'build go-libp2p and run the tests that talk to it',
    },
    python: {
      file: 'lab/trials/python.ts',
      summary: 'time the way from a bare Python to an agent that talks',
    },
    team: {
      file: 'lab/trials/team/main.ts',
      summary: 'connect the coding agents of two owners on three machines, and try a lease',
    },
    wine: {
      file: 'lab/trials/wine/main.ts',
      summary: 'run the package with Node.js for Windows under Wine',
    },
  },
  'Tests and releases': {
    'planted-bugs': {
      file: 'lab/planted-bugs/main.ts',
      summary: 'plant known bugs and see whether the tests find them',
    },
    coverage: {
      file: 'scripts/coverage.ts',
      summary: 'measure what the tests cover of the lowest packages',
    },
    'network-coverage': {
      file: 'scripts/network-coverage.ts',
      summary: 'measure what their tests in memory cover of the modules of the network',
    },
    'suite-coverage': {
      file: 'scripts/suite-coverage.ts',
      summary: 'measure what the tests in memory and the whole suite cover of all sources',
    },
    dependencies: {
      file: 'scripts/dependencies.ts',
      summary: 'check the licences and known weaknesses of dependencies',
    },
    'lint-package': {
      file: 'scripts/lint-package.ts',
      summary: 'check the manifest and the types of the package with publint and attw',
    },
    'test-servers': {
      file: 'scripts/test-servers.ts',
      summary: 'run the tests against other versions of brokers and key servers',
    },
    'test-release': {
      file: 'scripts/test-release.ts',
      summary: 'run the tests with the executable and the Python wheel',
    },
    'try-package': {
      file: 'scripts/try-package.ts',
      summary: 'install the package from a git URL, and try it',
    },
  },
}

export const tools: ReadonlyMap<string, Tool> = new Map(
  Object.values(toolGroups).flatMap((group) => Object.entries(group)),
)
