// Measures what sessions cost on the wire, for lab/sim/mesh/session-costs.ts. One agent calls several
// others, which admit it by its mesh pass. Membership is off, because simulations count its messages
// themselves. Started by own-network.ts.

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { ok } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { coreOf } from '../../../../runtime/agent/src/core.ts'
import type { SessionCosts } from '../../../sim/mesh/session-costs.ts'
import { wireBytes } from './own-network.ts'

export interface SessionPlan {
  readonly peers: number
  readonly messages: number
  /** A multiple of the time between heartbeats, or 0 to leave that figure out. */
  readonly restMs: number
}

const type = 'mesh-members'
const payloadBytes = 40
/** Longer than TCP delays an acknowledgement, and than agents take for what follows a handshake. */
const quietMs = 1000

const plan = JSON.parse(process.argv[2] ?? '') as SessionPlan
const key = MeshKey.generate(systemRandom).toText()
let received = 0
const caller = await start('caller')
const peers: NodeAgent[] = []
for (let i = 0; i < plan.peers; i += 1) peers.push(await start(`member-${i}`))
for (const { id, addresses } of peers) caller.sessions.learn({ agent: id, addresses })

const fullHandshakeBytes = await bytesForEach(({ id }) => caller.connect(id))
const [first] = caller.peers()
const closeBytes = await bytesForEach(({ id }) => caller.disconnect(id))
const resumedHandshakeBytes = await bytesForEach(({ id }) => caller.connect(id))
assert.notEqual(caller.peers()[0]?.security, first?.security, 'no session was resumed')
// The first message of a session also carries the name of its type.
await bytesForEach(tell)
let messageBytes = 0
for (let i = 0; i < plan.messages; i += 1)
  messageBytes += ((await bytesForEach(tell)) - payloadBytes) / plan.messages
assert.equal(received, (plan.messages + 1) * plan.peers)
const before = wireBytes()
await sleep(plan.restMs)
const restingBytesPerSecond = (wireBytes() - before) / plan.peers / (plan.restMs / 1000)
assert.equal(caller.peers().length, plan.peers)

const costs: SessionCosts = {
  fullHandshakeBytes,
  resumedHandshakeBytes,
  closeBytes,
  messageBytes,
  restingBytesPerSecond,
}
console.log(JSON.stringify(costs))
process.exit(0)

async function start(name: string): Promise<NodeAgent> {
  const mesh = { key, admission: 'accept' } as const
  const agent = await createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'], mesh })
  agent.types.register<Uint8Array>({ name: type, encode: (bytes) => bytes, decode: ok })
  agent.handle(type, () => {
    received += 1
  })
  return agent
}

/** As membership sends its messages. */
function tell({ id }: NodeAgent): Promise<unknown> {
  const payload = systemRandom.fill(new Uint8Array(payloadBytes))
  return coreOf(caller).fabric.tell(id, type, payload, { priority: 'high' })
}

async function bytesForEach(act: (peer: NodeAgent) => unknown): Promise<number> {
  const startBytes = wireBytes()
  for (const peer of peers) await act(peer)
  await sleep(quietMs)
  return (wireBytes() - startBytes) / peers.length
}
