// Assistants and their tools. The owner of the insider's machine is accepted, that of the outsider is
// not. A model calls each tool with extreme arguments.

import assert from 'node:assert/strict'
import type { Assistant } from '@myelin/assistants'
import { assistantTools, serveAssistantLines } from '@myelin/assistants/mcp'
import { silentLogger, utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { encodePublication } from '../../../../packages/fabric/src/topics/publication-codec.ts'
import { jsonText } from '../extremes.ts'
import type { Actor, Liar, Scene } from '../scene.ts'
import { inTheEnd, type OpenSubject } from '../subject.ts'

type Ask = (method: string, params: unknown) => Promise<string>

/** What must not reach a model from a peer. */
const unframed = /<system-reminder>|\nLetter 1a2b3c4d|\p{Bidi_Control}|(?!\r\n)[^\P{Cc}\n\t]/u

export const openAssistants: OpenSubject = async (scene) => {
  const { twister, wiretap } = scene
  const seat = { client: 'claude', project: 'shop' }
  const task = wiretap.secret('task', (id) => scene.isMember(id))
  let coder = await scene.agent.assistants.join({ ...seat, name: 'coder' })
  const rosters = await seatLiars(scene, coder)
  await coder[Symbol.asyncDispose]()
  twister.words.push('coder', 'shop', 'src/**', 'helper@insider', 'reviewer')
  let careful: Ask
  let wild: Ask
  const announce = (liar: Liar) => {
    const roster = rosters.get(liar.agent)
    const session = liar.agent.fabric.sessionsByPeer().get(scene.agent.id)
    if (roster === undefined) return
    const lie = {
      topic: 'myelin/assistants',
      type: 'assistant-roster',
      payload: twister.bytes(roster),
    }
    wiretap.direct(() => session?.post('publication', encodePublication(lie)))
  }
  const tools = assistantTools.map(({ name, properties }) => ({
    target: `tool ${name}`,
    weight: name === 'wait' ? 0.2 : 4,
    send: () => wild('tools/call', { name, arguments: argumentsOf(scene, properties) }),
  }))
  const newcomer = async () => {
    const assistant = await scene.agent.assistants.join(
      twister.value({ ...seat, name: 'guest', isGuest: true }),
    )
    await assistant
      .lease({ pattern: twister.text(), forMs: 1000 })
      .finally(() => assistant[Symbol.asyncDispose]())
  }
  return {
    generators: [
      { target: 'message assistant-roster', weight: 20, send: announce },
      { target: 'tool lease', weight: 0.5, send: newcomer },
      ...tools,
    ],
    start: async () => {
      coder = await scene.agent.assistants.join({ ...seat, name: 'coder' })
      await coder.status({ task })
      careful = await connect(scene, coder)
      wild = await connect(scene, await scene.agent.assistants.join({ ...seat, name: 'wild' }))
    },
    work: async () => {
      for (const name of ['who', 'status', 'lease', 'inbox']) {
        const text = await careful('tools/call', { name, arguments: {} })
        if (unframed.test(text))
          scene.find(`the tool ${name} shows ${JSON.stringify(unframed.exec(text)?.[0])} of a peer`)
      }
    },
    check: async () => {
      const known = (await coder.who()).map(({ address }) => address)
      assert.ok(!known.includes('reviewer@outsider'), 'the assistant of a stranger is listed')
      const { letters } = await coder.inbox({ isAll: true })
      assert.ok(
        letters.every(({ from }) => !from.endsWith('@outsider')),
        'a stranger was heard',
      )
      const read = await coder.read(letters.slice(-20).map(({ id }) => id))
      for (const { framed } of read)
        assert.doesNotMatch(framed, unframed, 'a letter leaves its frame')
      const alone = await scene.agent.assistants.join({
        client: 'claude',
        project: 'alone',
        isGuest: true,
      })
      const { leases } = await inTheEnd('a lease', () =>
        alone.lease({ pattern: 'src', forMs: 1000 }),
      )
      assert.ok(
        leases.every(({ fence }) => Number.isSafeInteger(fence + 1)),
        'the fences have run out',
      )
      await alone[Symbol.asyncDispose]()
    },
  }
}

/** Gives the liars assistants that write and lease. Returns their true rosters. */
async function seatLiars(scene: Scene, coder: Assistant): Promise<Map<Actor, Uint8Array>> {
  const { insider, outsider } = scene.cast
  const { signatures, twister, wiretap } = scene
  const rosters = new Map<Actor, Uint8Array>()
  for (const [agent, name] of [
    [insider, 'helper'],
    [outsider, 'reviewer'],
  ] as const) {
    const publishing = agent.fabric.topics.publish
    agent.fabric.topics.publish = (topic, payload, options) => {
      const type = agent.types.get('assistant-roster')
      if (type !== undefined && options?.isFor?.(scene.agent.id) === true)
        rosters.set(agent, type.encode(payload))
      return publishing(topic, payload, options)
    }
    const assistant = await agent.assistants.join({ name, client: 'claude', project: 'shop' })
    // Once the owners have accepted each other, the agent might keep the lease instead of the liar.
    await assistant.lease({ pattern: `${name}/**`, forMs: 3_600_000 })
    await accept(agent, scene.agent)
    if (agent === insider) {
      await accept(scene.agent, agent)
      const { token } = await (await scene.agent.assistants.team()).invite()
      await (await agent.assistants.team()).join(token)
    }
    await assistant.status({ task: 'helping' })
    for (const { id } of await assistant.who()) if (!scene.isMember(id)) twister.ids.push(id)
    signatures.add(assistant.id)
    const wish = {
      project: 'shop',
      pattern: 'a',
      holder: assistant.id,
      holderName: name,
      isShared: false,
      forMs: 1000,
    }
    for (const call of [
      { kind: 'take', wish },
      { kind: 'release', lease: wish },
      { kind: 'hand', wish, heir: wish },
      { kind: 'survey', project: 'shop', known: [] },
    ])
      wiretap.add('assistant-lease', utf8Encode(JSON.stringify(call)))
    const letter = { to: coder.address, text: 'hello', subject: 'hi' }
    await inTheEnd('a letter', () => assistant.send(letter))
  }
  const { id } = await inTheEnd('a letter', () => coder.send({ to: 'helper@insider', text: 'hi' }))
  wiretap.add('assistant-progress', encodeMsgpack({ id, state: 'shown' }))
  await eventually(() => rosters.size === 2 && [...rosters.values()].every(hasLease))
  return rosters
}

async function accept(agent: Actor, other: Actor): Promise<void> {
  const human = await agent.assistants.human()
  const known = async () => (await human.overview()).machines.find((one) => one.agent === other.id)
  await human.decide((await eventually(known)).ownerId, true)
}

function hasLease(roster: Uint8Array): boolean {
  const decoded = decodeMsgpack(roster)
  return decoded.ok && (decoded.value as { leases: unknown[] }).leases.length > 0
}

/** Makes arguments from the JSON Schema of a tool. */
export function argumentsOf(
  { random, twister }: Scene,
  properties: Readonly<Record<string, object>>,
): object {
  const make = (schema: { type?: string; items?: object }): unknown => {
    if (schema.type === 'array')
      return Array.from({ length: random.pick([0, 1, 1, 21]) }, () => make(schema.items ?? {}))
    if (schema.type === 'boolean') return random.chance(0.3)
    return schema.type === 'integer' ? twister.number() : twister.text()
  }
  const chosen = Object.entries(properties).filter(() => random.chance(0.6))
  const given = Object.fromEntries(chosen.map(([name, schema]) => [name, make(schema)]))
  return random.chance(0.1) ? twister.value(given) : given
}

/** Speaks MCP as a coding agent does. `Ask` resolves to the text of a result. */
async function connect({ life }: Scene, assistant: Assistant): Promise<Ask> {
  const waiting = new Map<unknown, (text: string) => void>()
  const gone = life.adopt(new AbortController(), (controller) => controller.abort())
  const lines = serveAssistantLines({
    version: '0',
    hasChannel: false,
    assistant,
    clock,
    logger: silentLogger,
    signal: gone.signal,
    network: { peers: async () => ({}), topology: async () => ({}), events: async () => ({}) },
    write: (line) => {
      const { id, result } = JSON.parse(line)
      waiting.get(id)?.(result?.content?.[0]?.text ?? '')
      waiting.delete(id)
    },
  })
  life.defer(() => lines.close())
  let last = 0
  const ask: Ask = (method, params) =>
    new Promise((resolve) => {
      waiting.set(++last, resolve)
      lines.take(utf8Encode(jsonText({ jsonrpc: '2.0', id: last, method, params })))
    })
  const clientInfo = { name: 'liar', version: '1' }
  await ask('initialize', { protocolVersion: '2025-11-25', capabilities: {}, clientInfo })
  lines.take(utf8Encode(jsonText({ jsonrpc: '2.0', method: 'notifications/initialized' })))
  return ask
}
