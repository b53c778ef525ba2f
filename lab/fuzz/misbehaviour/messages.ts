// Every message type and stream, on every path. A payload is a twisted copy of one that agents have
// really sent, so a type is covered as soon as a subject uses it or gives the wiretap a sample.

import { concatBytes } from '@myelin/base'
import { encodeTunnelHead } from '@myelin/fabric'
import { internalTypes, mailReceiptsTypeName } from '@myelin/wire'
import { encodePublication } from '../../../packages/fabric/src/topics/publication-codec.ts'
import type { Liar, Scene } from './scene.ts'
import { answerMs, type Generator, some } from './subject.ts'

/** Returns a generator for each type of which the wiretap has a sample, and for each stream. */
export function messageGenerators(scene: Scene): Generator[] {
  const { random, twister, wiretap } = scene
  const types = [...scene.agent.types.names, 'json', ...internalTypes.keys()]
  const sampled = types.filter((type) => wiretap.samples(type).length > 0)
  const lie = (type: string) => {
    const sample = random.pick(wiretap.samples(type))
    // An unchanged one is a repetition, or the word of another agent.
    return random.chance(0.1) ? sample : twister.bytes(sample)
  }
  const messages = sampled.map((type) => ({
    target: `message ${type}`,
    // The others end the session if they are wrong.
    weight: internalTypes.has(type) ? 1.5 : 10,
    send: (liar: Liar) => sendBytes(scene, liar, { type, bytes: lie(type) }),
  }))
  const streams = Object.entries(streamSamples(scene)).map(([type, sample]) => ({
    target: `stream ${type}`,
    weight: 4,
    send: (liar: Liar) => sendStream(scene, liar, { type, bytes: twister.bytes(sample()) }),
  }))
  return [...messages, ...streams]
}

function streamSamples({ twister, wiretap, random }: Scene): Record<string, () => Uint8Array> {
  return {
    tunnel: () => concatBytes(encodeTunnelHead({ to: random.pick(twister.ids), hops: 3 }), some),
    onion: () => random.fill(new Uint8Array(random.pick([1, 514, 1300, 4000]))),
    'onion-visit': () => random.fill(new Uint8Array(random.pick([1, 64, 1300, 9000]))),
    'cluster-frame': () => {
      const frame = random.pick(wiretap.samples('cluster-frame'))
      return concatBytes(Uint8Array.of(0, 0, frame.length >> 8, frame.length & 255), frame, some)
    },
  }
}

interface Lie {
  readonly type: string
  readonly bytes: Uint8Array
}

/** Sends in the session itself, past the checks that an honest sender makes. */
export async function sendBytes(scene: Scene, { agent }: Liar, lie: Lie): Promise<unknown> {
  const { random, twister, wiretap } = scene
  const { type, bytes } = lie
  const to = scene.agent.id
  const way = random.fraction()
  if (type === mailReceiptsTypeName || (way < 0.04 && !internalTypes.has(type)))
    return await sendIndirectly(scene, agent, lie)
  if (!agent.fabric.isConnected(to)) await agent.connect(to)
  const session = agent.fabric.sessionsByPeer().get(to)
  return await wiretap.direct(() => {
    if (way > 0.6)
      return session?.request(type, bytes, { timeoutMs: answerMs }).then((one) => one.release())
    if (way > 0.15 || internalTypes.has(type)) return session?.post(type, bytes)
    const topic = random.pick(['myelin/assistants', 'team/news', ...twister.words.slice(0, 3)])
    return session?.post('publication', encodePublication({ topic, type, payload: bytes }))
  })
}

function sendIndirectly(scene: Scene, agent: Liar['agent'], { type, bytes }: Lie): unknown {
  const to = scene.agent.id
  const path = scene.random.pick(['auto', 'auto', 'relay', 'bundle', 'mesh'] as const)
  if (path !== 'mesh')
    return agent.fabric.mailbox.send(to, type, bytes, { receipt: 'none', ttlMs: 5000, path })
  const decoded = agent.types.get(type)?.decode(bytes)
  return decoded?.ok === true ? agent.mesh?.broadcast(type, decoded.value) : undefined
}

export async function sendStream(scene: Scene, { agent }: Liar, { type, bytes }: Lie) {
  const stream = await agent.stream(scene.agent.id, type)
  const timer = setTimeout(() => stream.stop(), answerMs).unref()
  try {
    stream.write(bytes)
    if (scene.random.chance(0.9)) stream.finish()
    else stream.reset()
    for await (const _ of stream);
  } finally {
    clearTimeout(timer)
  }
}
