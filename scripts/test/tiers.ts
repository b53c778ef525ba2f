// Which tier runs a test. A new file needs no entry: tests in memory are quick unless they are tagged `slow`, and tests with
// sockets or processes belong to the full tier.

import { globSync, readFileSync } from 'node:fs'

/**
 * One end-to-end path for each feature: `npm test` runs these files, without their slow tests. Features that take many agents
 * or minutes have theirs between whole agents on a simulated network.
 */
export const featurePaths: Readonly<Record<string, string>> = {
  a2a: 'features/a2a/test/tasks.e2e.test.ts',
  assistants: 'features/assistants/test/agents/mcp-http.e2e.test.ts',
  audit: 'packages/audit/test/witness.e2e.test.ts',
  authority: 'runtime/node/test/certificates/enrolment.e2e.test.ts',
  backup: 'runtime/node/test/backup/backups-at-once.e2e.test.ts',
  bridges: 'features/bridges/test/commands/bridges.e2e.test.ts',
  bitchat: 'features/dtn/test/agents/bitchat.e2e.test.ts',
  browser: 'runtime/browser/test/built-module.e2e.test.ts',
  bundles: 'features/dtn/test/agents/bundle-network.e2e.test.ts',
  certificates: 'runtime/node/test/certificates/certificates-tls.e2e.test.ts',
  claims: 'features/claims/test/agents/claims.test.ts',
  cluster: 'features/cluster/test/agents/cluster.e2e.test.ts',
  command: 'apps/cli/test/agents.e2e.test.ts',
  'command-lines': 'apps/cli/test/samples-commands.e2e.test.ts',
  daemon: 'runtime/node/test/daemon/daemon.e2e.test.ts',
  dark: 'features/dark/test/agents/dark.test.ts',
  dashboard: 'features/dashboard/test/page-routes.e2e.test.ts',
  datagrams: 'runtime/node/test/messages/datagrams.e2e.test.ts',
  door: 'apps/cli/test/door.e2e.test.ts',
  jobs: 'features/jobs/test/backends.test.ts',
  groups: 'features/groups/test/agents/restored-member.e2e.test.ts',
  histories: 'lab/histories/test/histories.sim.test.ts',
  htx: 'features/htx/test/agents/htx.e2e.test.ts',
  'htx-sites': 'features/htx/test/sites/browser-socket.e2e.test.ts',
  keys: 'packages/keystore/test/vault.e2e.test.ts',
  libp2p: 'integrations/libp2p/test/p2p-node.e2e.test.ts',
  lies: 'lab/test/misbehaviour.e2e.test.ts',
  mail: 'runtime/node/test/relay/relay.e2e.test.ts',
  mesh: 'runtime/node/test/mesh/mesh.test.ts',
  metrics: 'integrations/gateway/test/metrics-server.e2e.test.ts',
  mixes: 'features/mix/test/agents/mix-threads.e2e.test.ts',
  nat: 'features/nat/test/hole-ports.e2e.test.ts',
  nnp: 'runtime/node/test/interop/nnp.e2e.test.ts',
  onion: 'features/onion/test/agents/onion.test.ts',
  'python-style': 'sdks/python/test/lint.e2e.test.ts',
  quic: 'runtime/node/test/connections/quic.e2e.test.ts',
  readers: 'runtime/node/test/reader-model.e2e.test.ts',
  'retained-topics': 'features/topics/test/sqlite.e2e.test.ts',
  samples: 'apps/cli/test/samples.e2e.test.ts',
  sessions: 'packages/session/test/authentication.e2e.test.ts',
  shares: 'features/shares/test/tool-servers.e2e.test.ts',
  topics: 'runtime/node/test/messages/topics.test.ts',
  training: 'features/learning/test/commands/swarm.e2e.test.ts',
  vault: 'features/vault/test/agents/vault.e2e.test.ts',
}

/**
 * What `.ci/run` runs whole after `npm test`: the files of the stable core, of jobs and of clusters that find the most for
 * their time. None needs a program of others.
 */
export const gate: readonly string[] = Object.entries({
  'apps/cli/test': [
    ...['anycast.e2e', 'backup.e2e', 'cli.e2e', 'command', 'help', 'jobs.e2e', 'mailbox.e2e'],
    ...['request.e2e', 'running.e2e', 'secrets.e2e', 'topics.e2e'],
  ],
  'runtime/ai-sdk/test': ['chat.e2e'],
  'runtime/browser/test': ['bundle-size', 'tabs.e2e'],
  'sdks/c/test': ['agent-script'],
  'features/cluster/test/agents': [
    ...['cluster-changes', 'cluster-disks.e2e', 'cluster-homes.e2e', 'cluster-identity'],
    ...['cluster-liars', 'cluster-life', 'cluster-lock', 'cluster-members', 'cluster-return'],
    ...['cluster-strangers', 'cluster.e2e'],
  ],
  'packages/consensus/test': ['coordination-store', 'pbft/liars', 'pbft/replica', 'replica'],
  'features/credentials/test': ['requirements.e2e'],
  'packages/fabric/test': ['relay'],
  'features/jobs/test': [
    'discovery',
    'door-jobs.e2e',
    'liars',
    'overview',
    'requirements',
    'restarts',
    'rpc-stream',
    'workflows/attached.e2e',
    'workflows/keeper',
  ],
  'features/threshold/test': ['resharing'],
  'lab/test': ['link-matrix.sim'],
  'packages/logs/test': ['log'],
  'packages/mail/test': ['mail-store.fuzz'],
  'runtime/node/test/admission': ['audience', 'unmet-peers'],
  'runtime/node/test/agent': ['services'],
  'runtime/node/test/backup': ['backup', 'restore-after'],
  'runtime/node/test/connections': ['dead-paths', 'slow-links'],
  'runtime/node/test/control': ['control.e2e'],
  'runtime/node/test/door': [
    'door-order.e2e',
    'door-requests.e2e',
    'door-rights.e2e',
    'door-siblings.e2e',
  ],
  'runtime/node/test/home': ['home-database'],
  'runtime/node/test/mailbox': [
    'mail-rows.e2e',
    'outbox-rights',
    'recipient-takes-less.e2e',
    'removed-mail',
  ],
  'runtime/node/test/mesh': ['anycast'],
  'runtime/node/test/messages': ['topics'],
  'runtime/node/test/parity': ['differences.e2e', 'messages.e2e', 'streams.e2e', 'vaults.e2e'],
  'runtime/node/test/reference': ['architecture.e2e', 'exports'],
  'runtime/node/test/relay': ['relay.e2e'],
  'packages/session/test': [
    ...['flow', 'hostile-peer', 'lane-secrets', 'model.fuzz', 'secrets.e2e', 'window'],
    'wiped-keys.e2e',
  ],
  'packages/transport/test': ['ipc.e2e', 'tcp.e2e'],
  'scripts/test': ['long-inputs.e2e', 'long.e2e', 'plan', 'runner.e2e'],
  'sdks/python/test': ['jobs.e2e', 'python.e2e', 'requests.e2e'],
}).flatMap(([folder, names]) => names.map((name) => `${folder}/${name}.test.ts`))

/** Outside the suite: `npm run test:lab -- floods` and so on. */
export const lab: Readonly<Record<string, readonly string[]>> = {
  floods: ['lab/test/hostile.e2e.test.ts'],
  benches: [
    'lab/test/agents-bench.e2e.test.ts',
    'lab/test/mesh-bench.e2e.test.ts',
    'lab/test/overhead-bench.e2e.test.ts',
    'lab/test/vault-bench.e2e.test.ts',
  ],
  simulations: [
    'features/mix/test/agents/mixes.sim.test.ts',
    'lab/maelstrom/test/maelstrom.sim.test.ts',
    'runtime/node/test/agent/scenarios.sim.test.ts',
    'packages/consensus/test/explore.sim.test.ts',
    'packages/testkit/test/specs.e2e.test.ts',
    'lab/examples/test/phones.sim.test.ts',
  ],
  crashes: [
    'features/cluster/test/commands/cluster-crash.e2e.test.ts',
    'runtime/node/test/mailbox/mail-crash.e2e.test.ts',
    'runtime/node/test/mailbox/outage.e2e.test.ts',
    'lab/test/job-kills.e2e.test.ts',
    'lab/test/troubles.e2e.test.ts',
  ],
  queues: [
    'lab/test/job-workers-sqlite.e2e.test.ts',
    'lab/test/job-workers-redis.e2e.test.ts',
    'lab/test/job-workers-nats.e2e.test.ts',
    'lab/test/job-upgrade.e2e.test.ts',
    'lab/test/attached-upgrade.e2e.test.ts',
    'lab/examples/test/research-agent.e2e.test.ts',
  ],
  projects: ['lab/test/projects.e2e.test.ts', 'lab/test/outdated-agent.e2e.test.ts'],
  authority: ['features/threshold/test/second-day.e2e.test.ts'],
  dashboard: ['lab/test/dashboard.e2e.test.ts', 'lab/test/job-search.e2e.test.ts'],
  proofs: ['features/scores/test/real-proof.e2e.test.ts'],
  shares: [
    'apps/cli/test/frameworks.e2e.test.ts',
    'apps/cli/test/reboot.e2e.test.ts',
    'lab/test/tool-servers.e2e.test.ts',
  ],
  coverage: ['apps/cli/test/coverage.e2e.test.ts'],
}

/** They count what the whole process holds, or change it for good, so they share it with no other file. */
export const solitary: readonly string[] = [
  'packages/crypto/test/fips-refusals.test.ts',
  'features/datagrams/test/datagram-channel.test.ts',
  'packages/session/test/rest.test.ts',
  'packages/testkit/test/eventually.test.ts',
]

/** They start so many processes that any other file beside them makes both miss their deadlines. */
export const exclusive: readonly string[] = [
  'apps/cli/test/coverage.e2e.test.ts',
  'apps/cli/test/duties.e2e.test.ts',
  'features/threshold/test/second-day.e2e.test.ts',
]

/** All of them, from the root of the repository, with slashes on every system. */
export function testFiles(): readonly string[] {
  const patterns = [
    '{packages,features,integrations,runtime,apps,lab,sdks}/*/test/**/*.test.ts',
    '{examples/*,lab/test,scripts/test}/*.test.ts',
  ]
  return globSync(patterns)
    .map((path) => path.replaceAll('\\', '/'))
    .sort()
}

export function isInLab(path: string): boolean {
  return Object.values(lab).some((paths) => paths.includes(path))
}

export function isInGate(path: string): boolean {
  return gate.includes(path)
}

export function isEndToEnd(path: string): boolean {
  return path.endsWith('.e2e.test.ts')
}

/** Real sockets and processes, or a long computation: the file gets a process of its own. */
export function isApart(path: string): boolean {
  return /\.(?:e2e|sim)\.test\.ts$|^(?:apps|lab)\/.*\.fuzz\.test\.ts$/.test(path)
}

export function isQuick(path: string): boolean {
  return !isInLab(path) && (!isApart(path) || Object.values(featurePaths).includes(path))
}

export function hasSlowTests(file: string): boolean {
  return /\btags:[^\]]*\bslow\b/.test(readFileSync(file, 'utf8'))
}
