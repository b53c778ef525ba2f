// One agent on several cores. Worker threads share its keys, its trust store and its TCP ports. The
// system distributes connections among them (SO_REUSEPORT), and each worker does all the work of
// its sessions, including the handlers. The trust store belongs to the main thread. A change there
// or in any worker reaches all of them, and ends the sessions of agents that are no longer trusted.
//
// Workers accept no join tokens, because a token is valid for one agent, and separate threads could
// not ensure that. Each worker remembers only the nonces of its own handshakes. If a first message
// is replayed to another worker, that worker answers, but the sender cannot use the answer.

import { availableParallelism } from 'node:os'
import { hybridPinsFolder, revokedAgentsForm } from '@myelin/admission'
import type { CreateAgentOptions, NodeAgent } from '@myelin/agent'
import { builtInFeatures, checkFipsMode, configurationOf, startOf } from '@myelin/agent'
import { silentLogger, utf8Encode } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { systemClock, systemRandom } from '@myelin/base/system'
import { httpRules } from '@myelin/config'
import { calledNamesPath, hiddenFolder, NodeError } from '@myelin/feature'
import {
  hybridKeyPrefix,
  keyFileName,
  openHome,
  openHybridKey,
  openPostQuantumKey,
  PostQuantumPins,
  postQuantumKeyPrefix,
  postQuantumPinsForm,
  staticKeyFileName,
} from '@myelin/home'
import { encryptHome } from '@myelin/home/home-encryption'
import type { DocumentForm } from '@myelin/identity'
import { MailKeys, SharedDocument } from '@myelin/identity'
import { type AgentWorkers, WorkerGroup } from './worker-group.ts'
import { withKeptPorts } from './worker-ports.ts'

/** The exports of a worker module. */
export interface AgentWorkerModule {
  /** Adds the handlers. Runs in each worker before it listens. */
  setup(agent: NodeAgent, place: WorkerPlace): void
}

export interface WorkerPlace {
  /** Counted from 0. */
  readonly index: number
  readonly count: number
}

type Forwarded =
  | 'clock'
  | 'logger'
  | 'prepare'
  | 'random'
  | 'store'
  | 'tls'
  | 'transports'
  | 'trust'

export interface AgentWorkersOptions extends Omit<CreateAgentOptions, Forwarded> {
  /** The module that exports `setup`, by its URL: `new URL('./handlers.js', import.meta.url)`. */
  readonly module: URL
  /** The number of workers. The default is the number of cores, or 1 on macOS and Windows. */
  readonly workers?: number
}

export type { AgentWorkers }

/** The documents of a home that a worker gets. */
const sharedDocuments = [keyFileName, staticKeyFileName, 'mail.key'] as const

/** The feature checks the entries in each worker. */
const calledNamesForm: DocumentForm<string, { readonly agent: string }> = {
  path: calledNamesPath,
  decode: (names) => (names as { agent: string }[]).map((name) => [name.agent, name]),
  encode: (entries) => entries.map(([, name]) => name),
}

/**
 * Starts an agent on several threads. It listens only on TCP, because other ports cannot be shared.
 * Throws `NODE_CONFIGURATION` and the other errors of `createAgent`, after all workers have ended.
 */
export async function startAgentWorkers(options: AgentWorkersOptions): Promise<AgentWorkers> {
  const start = await startOf(options)
  const {
    module,
    workers: count = canSharePorts() ? availableParallelism() : 1,
    passphrase,
    policy,
    ...configuration
  } = start.options
  checkOptions(
    'startAgentWorkers',
    { module, workers: count },
    { module: is.either(is.object, is.text), workers: is.number },
  )
  // Each worker checks the settings too, but by then the home has been changed.
  const checked = { ...configuration, passphrase, policy }
  const { requireProtections } = await import('@myelin/agent/void-settings')
  await requireProtections(configurationOf(checked).configuration, checked)
  checkWorkers(count, configuration.listen ?? [])
  checkAudit(configuration.audit?.mode)
  checkCipher(configuration.cipher)
  checkFipsMode(configuration.crypto?.isFips ?? false)
  const { provider = 'file', label = 'agent' } = configuration.keys ?? {}
  const home = await openHome({
    http: httpRules(configuration),
    path: configuration.home,
    passphrase,
    random: systemRandom,
    place: { ...configuration.keys, provider, label },
  })
  if (passphrase !== undefined)
    await encryptHome({
      store: home.store,
      folder: configuration.home,
      stores: builtInFeatures.flatMap((feature) => feature.stores ?? []),
      passphrase,
      random: systemRandom,
    })
  await start.remember(silentLogger)
  // Each worker decrypts mail for the agent itself.
  const mailKeys = { store: home.store, random: systemRandom }
  using _mailKeys = await MailKeys.open(home.keys, mailKeys, systemClock.wallMs())
  const documents = new Map<string, Uint8Array>()
  // Each worker gets the secret that a TPM has sealed.
  const sealed = await home.store.list('tpm/')
  const hidden = await home.store.list(`${hiddenFolder}/`)
  await openHybridKey({ ...mailKeys, passphrase }, configuration.keys?.hybridRecords)
  await openPostQuantumKey({ ...mailKeys, passphrase }, configuration.keys?.postQuantum)
  const pins = await PostQuantumPins.open(home.store)
  const hybrid = await Promise.all(
    [hybridKeyPrefix, hybridPinsFolder, postQuantumKeyPrefix].map((prefix) =>
      home.store.list(prefix),
    ),
  )
  for (const key of [...sharedDocuments, ...sealed, ...hidden, ...hybrid.flat()]) {
    const bytes = await home.store.get(key)
    if (bytes !== undefined) documents.set(key, bytes)
  }
  documents.set('trust.json', utf8Encode(JSON.stringify(home.trust.list())))
  // A certificate or a mesh pass would let these in again.
  const revoked = await SharedDocument.open(home.store, revokedAgentsForm)
  const shutOut = revokedAgentsForm.encode([...revoked.entries])
  documents.set(revokedAgentsForm.path, utf8Encode(JSON.stringify(shutOut)))
  const called = await SharedDocument.open(home.store, calledNamesForm)
  documents.set(calledNamesPath, utf8Encode(JSON.stringify([...called.entries.values()])))
  // Each worker opens the provider of the identity key itself.
  await home.releaseKeys()
  // The home belongs to the main thread. A worker keeps the data that it gets in memory.
  const { home: _, ...rest } = configuration
  const group = new WorkerGroup(home, { pins, revoked }, count)
  const startOne = (index: number, listen: readonly string[]) =>
    group.start({
      index,
      count,
      module: module.href,
      configuration: { ...rest, listen },
      policy,
      passphrase,
      documents: new Map(documents).set(
        postQuantumPinsForm.path,
        utf8Encode(JSON.stringify(pins.list())),
      ),
    })
  try {
    // The first worker determines the ports that the system chooses.
    const { listen: given = [] } = configuration
    const asked = configuration.home === undefined ? given : await withKeptPorts(given, home.store)
    const addresses = await startOne(0, asked)
    const listen = boundAs(asked, addresses)
    await Promise.all(Array.from({ length: count - 1 }, (_, i) => startOne(i + 1, listen)))
    group.addresses = addresses
    return group
  } catch (error) {
    await group.close({ drainMs: 0 })
    throw error
  }
}

function checkWorkers(count: number, listen: readonly string[]): void {
  if (!Number.isInteger(count) || count < 1 || count > workersMax) {
    const message = `${count} workers are not possible; choose 1 to ${workersMax}`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  if (count > 1 && listen.length > 0 && !canSharePorts()) {
    const message = `workers cannot share a port on ${process.platform}; set workers to 1, or use createAgent`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  const other = listen.find((address) => !/^\/ip[46]\/[^/]+\/tcp\/\d+$/.test(address))
  if (other === undefined) return
  const message = `workers cannot share ${other}; listen on /ip4/…/tcp/… or /ip6/…/tcp/…`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

const workersMax = 256

/** Node.js has `reusePort` only where the system spreads connections among the listeners. */
function canSharePorts(): boolean {
  return ['linux', 'freebsd', 'sunos', 'aix'].includes(process.platform)
}

/**
 * Only one thread can write a log, and workers store data only in memory. No log is better than one
 * that cannot be read.
 */
function checkAudit(mode: string | undefined): void {
  if (mode === undefined || mode === 'off') return
  const message =
    'workers keep no audit log; set audit.mode to "off", or use one agent without workers'
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

/** Options are copied to the threads, and functions cannot be. */
function checkCipher(cipher: unknown): void {
  if (cipher === undefined) return
  const message =
    'workers cannot use a cipher of your own; leave out "cipher", or use one agent without workers'
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

/** The requested addresses, with the ports that the first worker got in place of 0. */
function boundAs(listen: readonly string[], addresses: readonly string[]): string[] {
  const left = addresses.map((address) => address.split('/'))
  return listen.map((asked) => {
    const [, family, host, , port] = asked.split('/')
    if (port !== '0') return asked
    const isWildcard = host === '0.0.0.0' || host === '::'
    const at = left.findIndex(([, ip, on]) => ip === family && (isWildcard || on === host))
    const [found] = left.splice(at, 1)
    return `/${family}/${host}/tcp/${found?.[4]}`
  })
}
