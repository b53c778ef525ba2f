// The bundle node of an agent: its store in the home, and its neighbours over sessions and convergence layers.

import { join } from 'node:path'
import { assert, kib, type Metrics } from '@myelin/base'
import { type AllDuties, NodeError } from '@myelin/feature'
import { type Endpoint, isEndpoint, isNode, nodeOf } from '../bundle/endpoint.ts'
import { BundleNode } from '../node/bundle-node.ts'
import { MemoryBundleStore } from '../node/memory-store.ts'
import type { BundleStore } from '../node/ports.ts'
import { epidemicRouter } from '../routing/epidemic.ts'
import { prophetRouter } from '../routing/prophet.ts'
import type { Router } from '../routing/router.ts'
import { sprayAndWaitRouter } from '../routing/spray-and-wait.ts'
import { staticRouter } from '../routing/static.ts'
import { BundleDatabase } from './bundle-database.ts'
import { bundleHealth } from './bundle-health.ts'
import { BundleNetwork } from './contacts/bundle-network.ts'
import type { BundleTlsOptions } from './contacts/bundle-tls.ts'
import { contactsOverSessions, nodeOfAgent } from './contacts/session-contacts.ts'
import { forgetBundles } from './forget-peer.ts'
import type { BundleHost } from './host.ts'
import { mailByBundles } from './mail-bundles.ts'
import { type AgentRadio, openAgentRadio } from './radios/agent-radio.ts'
import type { BundleSettings } from './settings.ts'

/** Room for what a session and a bundle add to a payload. */
const headroomBytes = 4 * kib

export interface AgentBundles extends AsyncDisposable {
  readonly node: BundleNode
  /** The addresses at which neighbours deliver bundles, in addition to sessions. */
  readonly addresses: readonly string[]
  /** Undefined if the agent has no radio. */
  readonly bitchat: AgentRadio | undefined
}

/**
 * Throws `NODE_BUNDLES` if the store or a listener cannot be opened, and `NODE_RADIO` if a radio
 * cannot.
 */
export async function openAgentBundles(host: BundleHost): Promise<AgentBundles & AllDuties> {
  const { fabric, settings, core, clock, random, logger } = host
  const { path: home, keys: signer } = host.home
  const { dtn } = settings
  const { limits, mailbox } = core.configuration
  const { relay } = core
  assert(relay !== undefined, 'the relay opens before configured features')
  await using opened = new AsyncDisposableStack()
  const store: BundleStore =
    home === undefined
      ? new MemoryBundleStore()
      : opened.use(BundleDatabase.open(join(home, 'bundles.db'), logger))
  const node = opened.use(
    new BundleNode({
      node: nodeOfAgent(fabric.id),
      clock,
      random,
      logger,
      store,
      router: routerOf(dtn),
      limits: { bundlesMax: dtn.bundlesMax, bytesMax: dtn.bytesMax },
      hasClock: dtn.hasClock,
    }),
  )
  readBundles(host.metrics, node)
  const tls = dtn.requireTls ? await tlsOf(host) : undefined
  const network = opened.use(new BundleNetwork({ node, clock, logger, tls }))
  const { recordOf, refusalOf, take } = relay
  let bitchat: AgentRadio | undefined
  const cost: AgentRadio['costOf'] = (to, bytes) => bitchat?.costOf(to, bytes)
  const mail = { node, signer, recordOf, refusalOf, clock, random, take, cost }
  opened.use(mailByBundles({ agent: fabric, ...mail }))
  const bundleBytesMax = limits.messageBytesMax - headroomBytes
  opened.use(contactsOverSessions(fabric, node, { clock, bundleBytesMax, prefer: mailbox.prefer }))
  if (settings.bitchat.radios.length > 0)
    bitchat = opened.use(await openAgentRadio({ ...host, relay, node, signer }))
  for (const address of dtn.listen) await network.listen(address)
  for (const address of dtn.neighbours) network.keep(address)
  const stack = opened.move()
  const openedMs = clock.monotonicMs()
  return {
    node,
    addresses: network.addresses,
    bitchat,
    health: () => bundleHealth({ node, bitchat, dtn, ageMs: clock.monotonicMs() - openedMs }),
    forgetPeer: (peer, forgetting) => forgetBundles({ node, dtn }, peer, forgetting),
    // Neighbours notice the end of their contacts, and mail stays in the outbox of its sender.
    end: () => logger.log('info', 'bundles-ended', { dropped: node.usage.bundles }),
    close: () => stack.disposeAsync(),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

/** The node that the metrics of an agent show. It is another one after an `end`. */
const shownNodes = new WeakMap<Metrics, BundleNode>()

function readBundles(metrics: Metrics, opened: BundleNode): void {
  const isFirst = !shownNodes.has(metrics)
  shownNodes.set(metrics, opened)
  if (!isFirst) return
  const node = () => shownNodes.get(metrics) ?? opened
  const total = {
    name: 'myelin_bundles',
    help: 'Bundles by what became of them here.',
    labels: ['event'],
  }
  metrics.read('counter', total, () =>
    Object.entries(node().counts).map(([event, count]) => [[event], count]),
  )
  metrics.read(
    'gauge',
    { name: 'myelin_bundles_kept', help: 'Bundles that are stored here.' },
    () => [[[], node().usage.bundles]],
  )
  metrics.read(
    'gauge',
    {
      name: 'myelin_bundles_kept_bytes',
      help: 'Bytes of the bundles that are stored here.',
      unit: 'bytes',
    },
    () => [[[], node().usage.bytes]],
  )
}

function routerOf({ routing, copies, routes }: BundleSettings['dtn']): Router {
  if (routing === 'epidemic') return epidemicRouter()
  if (routing === 'prophet') return prophetRouter()
  if (routing === 'spray') return sprayAndWaitRouter({ copies })
  const table = new Map<Endpoint, Endpoint>()
  let otherwise: Endpoint | undefined
  for (const route of routes) {
    const [to = '', next = ''] = route.split('=')
    if (to === '*') otherwise = requireNode(next)
    else table.set(requireNode(to), requireNode(next))
  }
  return staticRouter({ routes: table, otherwise })
}

function requireNode(text: string): Endpoint {
  if (isEndpoint(text) && isNode(text)) return nodeOf(text)
  const message = `dtn.routes contains ${text}, which is not a node; write dtn://NAME/ or ipn:NUMBER.0`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}

/** Each connection uses the current contents of the files. */
async function tlsOf({ core }: BundleHost): Promise<BundleTlsOptions> {
  const { identity, authorities } = await core.openTlsFiles()
  if (identity === undefined || authorities === undefined) {
    const message =
      'dtn.requireTls needs the settings tls.keyFile, tls.certificateFile and tls.caFile'
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  return {
    get key() {
      return identity().key as string
    },
    get cert() {
      return identity().cert as string
    },
    get ca() {
      return authorities()
    },
  }
}
