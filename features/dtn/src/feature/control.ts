// The control methods for bundles.

import { type FeatureCall, NodeError, parameterFault, quoted } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import { type Endpoint, isEndpoint } from '../bundle/endpoint.ts'
import { bundleFlags } from '../bundle/primary-block.ts'
import type { BundleNode } from '../node/bundle-node.ts'
import type { AgentBundles } from './agent-bundles.ts'
import { nodeOfAgent } from './contacts/session-contacts.ts'
import { type BundleMethods, bundleMethods, type ControlBundle } from './protocol.ts'
import type { settings } from './settings.ts'

/** The service at which bundles from an operator wait until they are received. */
const boxService = 'box'
const lifetimeMsDefault = 24 * 3_600_000

type Call = FeatureCall<AgentBundles, typeof settings>

export const bundleControl = controlOf<typeof bundleMethods, Call>(bundleMethods, {
  bundles: async (_params, call) => listBundles(await bundlesOf(call)),
  'bundle-send': sendBundle,
  'bundle-show': async ({ id }, call) => showBundle(await bundlesOf(call), id),
  'bundle-receive': ({ service, timeoutMs }, call) =>
    call.within({ timeoutMs, what: 'the wait for a bundle' }, async (signal) =>
      receiveBundle(await bundlesOf(call), service, signal),
    ),
})

/** Throws `NODE_BUNDLES` for an agent without a bundle node. */
async function bundlesOf({ slot, host }: Call): Promise<AgentBundles> {
  if (slot.running !== undefined) return slot.running
  // It is closed after an `end`.
  if (host.settings.dtn.isOn || host.settings.bitchat.radios.length > 0) return await slot.open()
  const message = 'this agent does not store bundles; set dtn.isOn to true in its configuration'
  throw new NodeError('NODE_BUNDLES', message, { kind: 'usage' })
}

function listBundles({
  node,
  addresses,
  bitchat,
}: AgentBundles): BundleMethods['bundles']['result'] {
  const { neighbours, counts } = node
  const radio = bitchat && { radio: { heard: bitchat.heard(), counts: bitchat.counts } }
  const bundles = [...described(node)]
  return { node: node.node, addresses, neighbours, counts, bundles, ...radio }
}

async function sendBundle(
  params: BundleMethods['bundle-send']['params'],
  call: Call,
): Promise<BundleMethods['bundle-send']['result']> {
  const { to, payload, lifetimeMs = lifetimeMsDefault, isReported = false } = params
  const { node } = await bundlesOf(call)
  const destination: Endpoint = isEndpoint(to)
    ? to
    : (`${nodeOfAgent(call.peers.target(to))}${boxService}` as Endpoint)
  const flags = isReported ? bundleFlags.reportDelivery | bundleFlags.reportDeletion : 0
  const id = await node.send({ destination, payload, lifetimeMs, flags })
  return { id, destination }
}

function showBundle({ node }: AgentBundles, id: string): BundleMethods['bundle-show']['result'] {
  const bundle = described(node).find((one) => one.id === id)
  const bytes = node.read(id)
  if (bundle === undefined || bytes === undefined) {
    throw parameterFault(
      `there is no bundle ${quoted(id)} here; list the bundles with: myelin bundle list`,
    )
  }
  return { bundle, bytes }
}

async function receiveBundle(
  { node }: AgentBundles,
  service: string = boxService,
  signal: AbortSignal,
): Promise<BundleMethods['bundle-receive']['result']> {
  const endpoint = `${node.node}${service}`
  if (!isEndpoint(endpoint)) throw parameterFault(`${quoted(service)} is not the name of a service`)
  const { delivery, done } = await node.collect(endpoint, signal)
  done()
  const { id, source, payload } = delivery
  return { id, source, payload }
}

function* described(node: BundleNode): Generator<ControlBundle> {
  for (const { id, primary, bytes, from, copies, arrivedMs, expiresMs } of node.held()) {
    const { source, destination } = primary
    yield { id, source, destination, bytes, from, copies, arrivedMs, expiresMs }
  }
}
