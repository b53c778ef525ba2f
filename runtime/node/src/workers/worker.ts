// The thread of one worker: an agent like any other, with the keys and the trust store that it was
// given, on a port that it shares with the other workers.

import { isDeepStrictEqual } from 'node:util'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'
import type { NodeAgent } from '@myelin/agent'
import { coreOf, reportSending } from '@myelin/agent'
import { describeError, MyelinError } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { dialOptions } from '@myelin/config'
import { type PostQuantumPin, PostQuantumPins } from '@myelin/home'
import type { AgentId, TrustEntry } from '@myelin/identity'
import { tcp } from '@myelin/transport'
import { createAgent } from '../create-agent.ts'
import type { AgentWorkerModule } from './agent-workers.ts'
import type { FromWorker, ToWorker, TrustChange, WorkerStart } from './worker-messages.ts'

const port = parentPort as MessagePort
const start = workerData as WorkerStart
const tell = (message: FromWorker) => port.postMessage(message)
/** The pins that the main thread had at the start. */
const given = new Map<AgentId, PostQuantumPin>()
/** True while a pin of the main thread is applied, which need not be told to it. */
let isObeying = false

try {
  const agent = await open(start)
  const { pins } = coreOf(agent).security.access.postQuantum
  const tellPin = (id: AgentId) => tell({ kind: 'pin', agent: id, pin: pins.get(id) })
  // The agent listens already, and may have met a peer. Its options may have replaced a pin, too.
  for (const pin of pins.list())
    if (!isDeepStrictEqual(given.get(pin.agent), pin)) tellPin(pin.agent)
  pins.watch((id) => void (isObeying || tellPin(id)))
  port.on('message', (message: ToWorker) => void obey(agent, message))
  agent.trust.watch((id) => tell({ kind: 'trust', agent: id, entry: agent.trust.get(id) }))
  tell({ kind: 'ready', addresses: agent.addresses })
} catch (error) {
  const code = error instanceof MyelinError ? error.code : 'UNKNOWN'
  tell({ kind: 'failed', code, message: describeError(error) })
  port.close()
}

async function open(parts: WorkerStart): Promise<NodeAgent> {
  const { index, count, module, configuration, policy, passphrase, documents } = parts
  const store = memoryStore()
  for (const [key, bytes] of documents) await store.put(key, bytes)
  for (const pin of (await PostQuantumPins.open(store)).list()) given.set(pin.agent, pin)
  const { setup } = (await import(
    /* webpackIgnore: true */ /* @vite-ignore */ module
  )) as AgentWorkerModule
  return await createAgent({
    ...configuration,
    policy,
    passphrase,
    store,
    transports: [tcp({ reusePort: count > 1, ...dialOptions(configuration) })],
    prepare: (agent) => {
      // The workers are meant to share their key, so peers must not report them as clones.
      const { releases } = coreOf(agent).fabric.internals.parts.environment
      if (releases !== undefined) releases.run = undefined
      return setup(agent, { index, count })
    },
  })
}

async function obey(agent: NodeAgent, message: ToWorker): Promise<void> {
  if (message.kind === 'trust') {
    await applyTrust(agent, message)
  } else if (message.kind === 'pin') {
    const { pins } = coreOf(agent).security.access.postQuantum
    isObeying = true
    const changed = message.pin === undefined ? pins.remove(message.agent) : pins.put(message.pin)
    isObeying = false
    await changed
  } else if (message.kind === 'status') {
    const status = { traffic: agent.stats().traffic, peers: agent.peers() }
    tell({ kind: 'status', number: message.number, status })
  } else {
    if (message.drainMs === undefined) reportSending(agent, () => tell({ kind: 'sending' }))
    await agent.close({ drainMs: message.drainMs })
    port.close()
  }
}

/**
 * Changes go around once: a change that is known already ends here. The thread in which a change
 * began decides whether the pin goes, too.
 */
async function applyTrust(own: NodeAgent, { agent, entry }: TrustChange): Promise<void> {
  const { trust, security } = coreOf(own)
  if (isSameEntry(trust.get(agent), entry)) return
  if (entry === undefined) await security.access.revoke(agent)
  else await trust.add(entry)
}

function isSameEntry(one: TrustEntry | undefined, other: TrustEntry | undefined): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}
