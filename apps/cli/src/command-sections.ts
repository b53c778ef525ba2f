// The sections of the help, and how stable the commands in each are. A command that no section names is experimental, so a
// new feature needs no line here. docs/reference/stability.md is written from this list. Pure.

export type Stability = 'stable' | 'experimental' | 'internal'

export interface CommandSection {
  readonly title: string
  readonly stability: Stability
  /** First words of commands. A full name, such as `receipt verify`, wins over its first word. */
  readonly names: readonly string[]
}

/** What each level promises, in the words of the help, the API pages and the types. */
export const promises: Readonly<Record<Stability, string>> = {
  stable: 'It keeps working in later releases.',
  experimental: 'It keeps working, but its design is not settled.',
  internal: 'It keeps working, but is meant for Myelin itself.',
}

const others: CommandSection = { title: 'Other commands', stability: 'experimental', names: [] }

export const commandSections: readonly CommandSection[] = [
  section('stable', 'Run and connect agents', 'init, up, down, service, invite, join, trust, mesh'),
  section(
    'stable',
    'Send and receive',
    'send, request, listen, publish, subscribe, inbox, outbox, dead-letters, receipt verify',
  ),
  section(
    'stable',
    'Inspect and maintain',
    'status, logs, peers, doctor, explain, config, metrics, backup, restore, repair, end, version, completion, help',
  ),
  section('experimental', 'Coding agents', 'connect, team, dashboard, mcp, lease'),
  section(
    'experimental',
    'Tool servers, ports and files',
    'mcp share, mcp use, port, file, share, offers',
  ),
  section('experimental', 'Jobs and pools of workers', 'job, work, anycast, services'),
  section('experimental', 'Other languages and protocols', 'door, a2a, bridge, install'),
  section('experimental', 'Groups and shared state', 'group, topic, vault, cluster, claim'),
  section(
    'experimental',
    'Security',
    'ca, enrol, grants, keys, attest, policy, audit, compliance, lint, sbom',
  ),
  section('experimental', 'Networks', 'topology, firewall, bundle'),
  section('experimental', 'Anonymity', 'onion, dark, mix, htx, credential'),
  section('experimental', 'Federated learning', 'learn, site, swarm, model'),
  section('experimental', 'Language models', 'stage'),
  others,
  section('internal', 'Tools', 'hook, bench, conformance, fingerprint, maelstrom-node'),
]

/** The commands that `myelin help` shows without `--all`. */
export const firstCommands: readonly string[] = [
  ...['init', 'up', 'down', 'invite', 'join'],
  ...['send', 'request', 'listen', 'publish', 'subscribe', 'inbox'],
  ...['status', 'peers', 'doctor'],
]

/** Takes the name of a command or of a group. */
export function sectionOf(name: string): CommandSection {
  const naming = (one: string) => commandSections.find(({ names }) => names.includes(one))
  return naming(name) ?? naming(firstWordOf(name)) ?? others
}

export function firstWordOf(name: string): string {
  return name.split(' ')[0] ?? name
}

function section(stability: Stability, title: string, names: string): CommandSection {
  return { title, stability, names: names.split(', ') }
}
