// Which settings the agent of a domain can have (docs/reference/hiding.md#settings-of-a-domain). A setting that is not listed
// here is refused.

import { NodeError } from '@myelin/feature'

/** The groups that a domain can have. */
export const domainSettings = [
  'limits',
  'session',
  'bandwidth',
  'pool',
  'delivery',
  'mailbox',
  'compression',
  'request',
  'access',
  'response',
  'rates',
  'shutdown',
  'audit',
  'jobs',
  'offers',
] as const

/** Groups, single settings and options of `createAgent` by which a domain would connect or be reached without onion routes. */
export const waysOut: readonly string[] = [
  ...['listen', 'announce', 'peers', 'discovery', 'mesh', 'nat', 'relay', 'proxy', 'libp2p'],
  ...['nnp', 'websocket', 'quic', 'udp', 'dtn', 'bitchat', 'htx', 'mix', 'credentials'],
  ...['http', 'metrics', 'traces', 'topics', 'jobs.at'],
  ...['audit.witnesses', 'audit.rekorUrl', 'audit.timestampUrl'],
  ...['transports', 'datagramTransport', 'discoveries'],
]

/** What the host decides, or what would tie the domain to the host, as a certificate does. */
export const hostSettings: readonly string[] = [
  ...['name', 'home', 'keepsPorts', 'keys', 'crypto', 'tls', 'certificates'],
  ...['log', 'onion', 'leases'],
]

export interface SettingsCore {
  readonly configuration: {
    readonly session: { readonly timestampWindowMs: number; readonly postQuantumPeers: string }
  }
  /** Reads `myelin.toml` in a home. Throws `NODE_CONFIGURATION`. */
  loadInnerSettings(sources: {
    readonly home: string | undefined
    readonly defaults: Readonly<Record<string, string>>
    readonly code: object
    refusalOf(path: string): string | undefined
  }): Promise<DomainConfiguration>
}

/** All settings of an agent. */
export type DomainConfiguration = SettingsCore['configuration']

/** Options win over the file in the home of the domain. Throws `NODE_CONFIGURATION`. */
export function loadDomainSettings(
  core: SettingsCore,
  home: string | undefined,
  options: object = {},
): Promise<DomainConfiguration> {
  const defaults = {
    // The members of a mesh have to agree on it. Nothing else is inherited, because callers could recognise it.
    'session.timestampWindowMs': String(core.configuration.session.timestampWindowMs),
    // The measured order tells of the processor.
    'session.cipherOrder': 'listed',
  }
  const code = Object.fromEntries(
    domainSettings.map((name) => [name, Reflect.get(options, name) ?? undefined]),
  )
  return core.loadInnerSettings({ home, defaults, code, refusalOf })
}

/** Throws `NODE_CONFIGURATION`. Such options can come from a program without types. */
export function refuseWaysOut(options: object): void {
  const given = waysOut.filter((name) => Object(options)[name] !== undefined)
  if (given.length === 0) return
  const message = `${given.map(refusalOf).join('; ')}; remove that from the options of dark.open`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

function refusalOf(path: string): string | undefined {
  const isIn = (names: readonly string[]): boolean =>
    names.some((name) => path === name || path.startsWith(`${name}.`))
  if (isIn(waysOut))
    return `an onion service cannot have ${path}, which would give it a way out beside its onion routes`
  if (isIn(domainSettings)) return undefined
  return `an onion service cannot have ${path}${isIn(hostSettings) ? ', which belongs to its host' : ''}`
}
