// The part of an agent in a BitChat mesh: its radios, and who may use them for what.

import type { Metrics } from '@myelin/base'
import { type AgentId, agentIdOf, type EnvelopeSigner } from '@myelin/identity'
import { type RouteCost, scoreOf } from '@myelin/mail'
import type { BitChatMesh, RadioPeer } from '../../bitchat/bitchat-mesh.ts'
import type { Radio } from '../../bitchat/radio.ts'
import type { BundleNode } from '../../node/bundle-node.ts'
import { bundleTypeName } from '../contacts/session-contacts.ts'
import type { BundleHost, BundleRelay } from '../host.ts'
import { openRadio } from './open-radio.ts'
import { RadioContacts } from './radio-contacts.ts'
import { RecordSwap } from './record-swap.ts'

export interface AgentRadioParts extends BundleHost {
  readonly relay: Pick<BundleRelay, 'records'>
  readonly node: BundleNode
  readonly signer: EnvelopeSigner
}

/** An agent that was heard by radio in the last two minutes. */
export interface HeardAgent {
  readonly agent: AgentId
  /** How many radio hops away it is. */
  readonly hops: number
  /** Only agents that this one admits exchange bundles with it. */
  readonly isAdmitted: boolean
  /** Whether it sleeps, and a friend keeps its messages. */
  readonly sleeps: boolean
}

/** An agent's part in a BitChat mesh (docs/guides/networks/delay-tolerant-networking.md#bluetooth-mesh-bitchat). */
export interface AgentRadio extends AsyncDisposable {
  /** Returns the agents within reach. */
  heard(): readonly HeardAgent[]
  /** Frames by what became of them here, and messages with a wrong signature. */
  readonly counts: BitChatMesh['counts']
  /** What it costs to send so many bytes to an agent; undefined if the radios cannot do it now. */
  costOf(agent: AgentId, bytes: number): RouteCost | undefined
}

/** Throws `NODE_RADIO` if a radio cannot be used. */
export async function openAgentRadio(parts: AgentRadioParts): Promise<AgentRadio> {
  const { fabric, home, judge, core, relay, clock, random } = parts
  const { bitchat: settings } = parts.settings
  const { mailbox } = core.configuration
  await using opened = new AsyncDisposableStack()
  const radios: Radio[] = []
  for (const text of new Set(settings.radios))
    radios.push(opened.use(await openRadio(text, { ...parts, settings })))
  const contacts = opened.use(
    new RadioContacts({
      ...parts,
      radios,
      sleepMs: settings.sleepMs,
      swap: new RecordSwap({ record: () => core.publicRecord(), records: relay.records, random }),
      // To be in range is no attempt to get in, and `gateOf` would log each stranger as refused.
      admits: (id) => core.wouldAdmit(id) && judge.gateOf(id) !== undefined,
      allows: (id, bytes) => judge.gateOf(id)?.incoming(bundleTypeName, bytes) === 'allowed',
      score: (cost) => scoreOf(cost, mailbox.prefer),
      changed: (id) => fabric.mailbox.pathsChanged(id),
    }),
  )
  const { mesh } = contacts
  opened.use(home.trust.watch(() => clock.defer(() => mesh.review())))
  readRadio(parts.metrics, mesh)
  const stack = opened.move()
  return {
    heard: () => [
      ...mesh.peers.map((peer) => heardOf(peer, true)),
      ...mesh.strangers.map((peer) => heardOf(peer, false)),
    ],
    get counts() {
      return mesh.counts
    },
    costOf: (id, bytes) => contacts.costOf(id, bytes),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

function heardOf({ key, hops, friend }: RadioPeer, isAdmitted: boolean): HeardAgent {
  return { agent: agentIdOf(key), hops, isAdmitted, sleeps: friend !== undefined }
}

/** The mesh that the metrics of an agent show. It is another one after an `end`. */
const shownMeshes = new WeakMap<Metrics, BitChatMesh>()

function readRadio(metrics: Metrics, mesh: BitChatMesh): void {
  const isFirst = !shownMeshes.has(metrics)
  shownMeshes.set(metrics, mesh)
  if (!isFirst) return
  const frames = {
    name: 'myelin_radio_frames',
    help: 'Frames of BitChat by what became of them here.',
    labels: ['event'],
  }
  metrics.read('counter', frames, () =>
    Object.entries((shownMeshes.get(metrics) ?? mesh).counts).map(([event, count]) => [
      [event],
      count,
    ]),
  )
}
