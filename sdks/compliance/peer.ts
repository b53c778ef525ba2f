// The peer that the programs of the compliance cases and of the transcript talk to. Each of its
// message types does one thing; a payload such as `question why` names a type and a text.

import { utf8Encode } from '@myelin/base'
import { type HandlerInput, Refusal, reply } from '@myelin/fabric'
import { type CreateAgentOptions, createAgent, type NodeAgent, registerBytes } from '@myelin/node'
import type { SessionStream } from '@myelin/session'
import { type Behaviour, describe, expand, outcomeOf, wordsOf } from './peer-texts.ts'

const behaviours: Readonly<Record<string, Behaviour>> = {
  echo: (_, { payload }) => payload,
  note: () => {},
  'other-type': (_, { payload }) => reply('echo', payload),
  break: () => {
    throw new Error('a secret of the peer')
  },
  refuse: () => {
    throw new Refusal('not today')
  },
  silent: () => new Promise(() => {}),
  'call-back': (agent, { from, payload, signal }) => {
    const [type, text] = wordsOf(agent, payload)
    const asked = agent.request(from, type, expand(text), { timeoutMs: 10_000, signal })
    return outcomeOf(asked.then((answer) => describe(answer.payload)))
  },
  /** Resolves when the program has handled the message. */
  'tell-me': (agent, { from, payload }) => {
    const [type, text] = wordsOf(agent, payload)
    return outcomeOf(agent.send(from, type, expand(text), { delivery: 'at-least-once' }))
  },
  'mail-me': (agent, { from, payload }) => {
    const [type, text] = wordsOf(agent, payload)
    const sent = agent.mail.send(from, type, expand(text), { receipt: 'read' })
    return outcomeOf(sent.then(({ level }) => level))
  },
  'tell-me-later': (agent, message) => void behaviours['tell-me']?.(agent, message),
  'mail-me-later': (agent, message) => void behaviours['mail-me']?.(agent, message),
  'fill-me': async (agent, { from, payload }) => {
    const [type, count] = wordsOf(agent, payload)
    await agent.send(from, type, expand(`*${count}`))
  },
  'publish-me': (agent, { payload }) => {
    const [topic, text] = wordsOf(agent, payload)
    const published = agent.topics.publish(topic, expand(text))
    return outcomeOf(published.then(({ delivered }) => `${delivered}`))
  },
  retain: async (agent, { payload }) => void (await agent.topics.retain(describe(payload))),
  forget: async (agent, { payload }) => void (await agent.topics.forget(describe(payload))),
  /** Creates a group, and returns when the program's agent has the invitation. */
  'invite-me': async (agent, { from, payload }) => {
    await (await agent.groups.create(describe(payload))).invite(from)
  },
  'tell-group': async (agent, { payload }) => {
    const [name, text] = wordsOf(agent, payload)
    await (await agent.groups.open(name)).send('note', expand(text))
  },
  /** Opens a stream to the program, writes the text, and tells what it has read. */
  'stream-me': async (agent, { from, payload }) => {
    const [type, text] = wordsOf(agent, payload)
    const stream = await agent.stream(from, type)
    stream.write(expand(text))
    stream.finish()
    return outcomeOf(readAll(stream).then(describe))
  },
  verdict: async () => {
    const outcome = await verdict.promise
    verdict = Promise.withResolvers()
    return outcome
  },
}

/** How the next stream of the type `judged` ends. */
let verdict = Promise.withResolvers<string>()

const streams: Readonly<Record<string, (stream: SessionStream) => unknown>> = {
  pipe: async (stream) => {
    for await (const bytes of stream) await write(stream, bytes)
    stream.finish()
  },
  /** Tells how many bytes came. */
  count: async (stream) => {
    stream.write(utf8Encode(`${(await readAll(stream)).length}`))
    stream.finish()
  },
  /** Writes as many bytes as it was told. */
  fill: async (stream) => {
    await write(stream, expand(`*${await readAll(stream)}`))
    stream.finish()
  },
  judged: (stream) => verdict.resolve(outcomeOf(readAll(stream).then(describe))),
  torn: (stream) => {
    stream.reset()
    stream.stop()
  },
}

/** Opens the peer with all its message types, and with those that `extend` gives. */
export async function openPeer(
  options: CreateAgentOptions,
  extend?: (peer: NodeAgent) => Readonly<Record<string, Behaviour>>,
): Promise<NodeAgent> {
  const peer = await createAgent({ name: 'peer', ...options })
  for (const [type, behave] of Object.entries({ ...behaviours, ...extend?.(peer) })) {
    registerBytes(peer, type)
    peer.handle(type, async (message) => {
      const answer = await behave(peer, message as HandlerInput<Uint8Array>)
      return typeof answer === 'string' ? utf8Encode(answer) : (answer ?? new Uint8Array())
    })
  }
  for (const [type, behave] of Object.entries(streams)) {
    registerBytes(peer, type)
    peer.handleStream(type, behave)
  }
  peer.topics.subscribe('alerts/*', () => {})
  return peer
}

async function write(stream: SessionStream, bytes: Uint8Array): Promise<void> {
  if (!stream.write(bytes)) await stream.drained()
}

async function readAll(stream: SessionStream): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  for await (const chunk of stream) chunks.push(chunk)
  return Buffer.concat(chunks)
}
