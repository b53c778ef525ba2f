// What it costs a member to take new messages of a topic: to decode each, verify its author, ask its rules and pass it on to
// the peers of its mesh. Sending is counted, and sealing is not: sessions have benches of their own. Each figure is for a
// second of processor time of one thread, so that it holds on a busy machine too.

import { systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys, sealBatch, sealEnvelope } from '@myelin/identity'
import { Gossip, tagOf, topicId } from '@myelin/overlay'
import { VirtualClock } from '@myelin/testkit'
import type { Message } from '@myelin/wire'
import { encodeGossip } from '../../../packages/overlay/src/gossip/message.ts'
import { type Arena, type Contest, median } from '../harness.ts'

const topic = topicId('bench')
const payloadBytes = 1_024
const burst = 64
const checkedMin = 20_000
/** A turn is cut up, so that a part in which others had the processor's caches does not count. */
const slices = 10
/** All rates are below their bounds by then. */
const apartMs = 3_000

export function checkingArena({ messages }: { messages: number }): Arena {
  return {
    contests: [
      contestOf(`gossip checked, in bursts of ${burst} from one origin`, messages, burst),
      contestOf('gossip checked, each message from another origin', messages, 1),
    ],
    [Symbol.asyncDispose]: async () => {},
  }
}

function contestOf(title: string, messages: number, together: number): Contest {
  const clock = new VirtualClock()
  const peers = keys(20).map(({ agent }) => agent)
  const origins = keys(Math.ceil(messages / slices / together))
  const gossip = new Gossip({
    clock,
    random: systemRandom,
    candidates: () => peers,
    send: () => {},
  })
  gossip.start()
  gossip.listen(tagOf(topic), { handle: () => {} })
  const slice = async () => {
    const frames = origins.flatMap((origin) => framesOf(origin, together, clock.wallMs()))
    const before = gossip.counts.delivered
    const start = process.cpuUsage()
    for (const [i, frame] of frames.entries())
      gossip.receive(peers[i % peers.length] as AgentId, frame)
    const { user, system } = process.cpuUsage(start)
    if (gossip.counts.delivered - before !== frames.length)
      throw new Error('a message was not taken')
    await clock.advance(apartMs)
    return frames.length / ((user + system) / 1e6)
  }
  const sample = async () => {
    const rates: number[] = []
    for (let i = 0; i < slices; i += 1) rates.push(await slice())
    return [median(rates)]
  }
  const goals = together > 1 ? [{ atLeast: checkedMin }] : []
  const metrics = [{ metric: title, unit: 'messages per CPU second', goals }]
  return { title, metrics, contenders: [{ name: 'myelin', sample }] }
}

function framesOf(origin: AgentKeys, count: number, timestampMs: number): Uint8Array[] {
  const messages = Array.from({ length: count }, (): Message => {
    const [id, payload] = [new Uint8Array(16), new Uint8Array(payloadBytes)]
    const from = origin.publicKey
    systemRandom.fill(id)
    return { version: 1, id, from, to: topic, type: 'data', timestampMs, payload }
  })
  if (count > 1)
    return sealBatch(messages, origin).map((one) => encodeGossip({ kind: 'batched', ...one }))
  return messages.map((message) =>
    encodeGossip({ kind: 'message', envelope: sealEnvelope(message, origin) }),
  )
}

function keys(count: number): AgentKeys[] {
  return Array.from({ length: count }, () => AgentKeys.generate(systemRandom))
}
