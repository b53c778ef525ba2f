// Messages, mail and topics of programs, and who is trusted.

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { type BuiltInPayloads, encodeMsgpack } from '@myelin/wire'
import { encodeControl } from '../../../../features/datagrams/src/control-codec.ts'
import type { Liar, Scene } from '../scene.ts'
import { answerMs, checkMs, type OpenSubject, some } from '../subject.ts'

const floats = new Float32Array([1, 2])

/** The types that the agent leaves to programs. */
const programPayloads = {
  data: some,
  json: { list: [1, 'a'], nested: { isSo: true } },
  pong: { nonce: some },
  heartbeat: { sequence: 1, sentMs: 1 },
  'task-assignment': { taskId: 't', kind: 'k', round: 1, parameters: { a: 1 }, body: some },
  'status-update': { state: 'busy', taskId: 't', progress: 0.5, metrics: { a: 1 }, detail: 'd' },
  'neural-update': { model: 'm', round: 1, kind: 'delta', examples: 1, shapes: [[2]], data: some },
  'forward-data': { layer: 0, values: floats },
  'backward-data': { layer: 0, gradients: floats },
  'hebbian-data': { layer: 0, correlations: floats, learningRate: 0.5 },
  'weight-sync': { layer: 0, weights: floats, biases: floats },
  discovery: { action: 'announce', records: [some] },
} satisfies Partial<Record<keyof BuiltInPayloads | 'json', unknown>>

const observerTypes = /^(?:ping|pong|echo|mesh-.*)$/

export const openFabric: OpenSubject = async (scene) => {
  const { ann, ben, insider, observer, removed } = scene.cast
  const { wiretap } = scene
  const marks = new Set<string>()
  const mayNotSend = (from: AgentId, type: string) =>
    from === observer.id ? !observerTypes.test(type) : !scene.isMember(from)
  const prepare = (agent: Liar['agent']) => {
    for (const type of Object.keys(programPayloads))
      agent.handle(type, ({ from, payload }) => {
        if (wiretap.isLying && mayNotSend(from, type))
          scene.find(`${type} of a peer without the right was handled`)
        if (from === ann.id && type === 'json') marks.add(String(payload))
      })
    agent.topics.subscribe('team/*', ({ from, type }) => {
      if (wiretap.isLying && mayNotSend(from, type))
        scene.find('a publication without the right was handled')
    })
  }
  scene.preparations.push(prepare)
  prepare(scene.agent)
  for (const { agent } of scene.liars) agent.topics.subscribe('*', () => {})
  await useFabric(scene)
  const news = wiretap.secret('news', (id) => scene.isMember(id))
  const trusted = () =>
    scene.agent.trust
      .list()
      .map(({ agent, name, roles }) => `${agent} ${name} ${roles}`)
      .sort()
  let trustedBefore: readonly string[] | undefined
  return {
    generators: [],
    start: async () => {
      trustedBefore ??= trusted()
    },
    work: () =>
      Promise.all([
        scene.agent.topics.publish('team/news', utf8Encode(news), { ifUnheard: 'ignore' }),
        scene.agent.broadcast('json', news),
        scene.agent.send(insider.id, 'data', some, { delivery: 'at-least-once', ttlMs: answerMs }),
        scene.agent.mail.send(insider.id, 'data', some, { ttlMs: answerMs }),
      ]),
    check: async () => {
      assert.deepEqual(trusted(), trustedBefore, 'the trust store has changed')
      assert.equal(scene.agent.fabric.isConnected(removed.id), false, 'the removed agent is back')
      const mark = `mark ${marks.size}`
      await ann.mail.send(scene.agent.id, 'json', mark, { receipt: 'none' })
      await eventually(() => marks.has(mark), { what: 'the mail of a friend', withinMs: checkMs })
      const isAlive = () => scene.agent.mesh?.member(ben.id)?.state === 'alive'
      await eventually(isAlive, { what: 'a friend in the mesh', withinMs: checkMs })
    },
  }
}

/** Makes the insider send what programs send. */
async function useFabric({ agent, cast, wiretap }: Scene): Promise<void> {
  const { insider, outsider } = cast
  const to = agent.id
  insider.handle('data', () => {})
  for (const [type, payload] of Object.entries(programPayloads))
    await insider.send(to, type, payload)
  await insider.request(to, 'echo', some)
  await insider.request(to, 'ping', { nonce: some })
  await insider.send(to, 'data', some, { delivery: 'at-least-once' })
  await insider.mail.send(to, 'data', some, { receipt: 'read' })
  await insider.topics.publish('team/news', some)
  const times = { notBeforeMs: Date.now(), expiresMs: Date.now() + 60_000 }
  wiretap.add(
    'access',
    await insider.security.lend({ holder: outsider.id, roles: ['member'], ...times }),
  )
  // The answers to mail are among its samples.
  for (const sample of wiretap.samples('mail')) wiretap.add('mail-receipts', sample)
  wiretap.add('handover', new Uint8Array(0))
  const records = [cast.removed, outsider].map(({ security }) => security.record().encoded)
  wiretap.add('introductions', encodeMsgpack({ records, members: new Uint8Array(32) }))
  const terms = {
    channel: some,
    salt: new Uint8Array(16),
    bytesMax: 1200,
    addresses: ['/memory/x'],
  }
  wiretap.add('datagram-control', encodeControl({ kind: 'open', type: 'data', ...terms }))
  wiretap.add('datagram-control', encodeControl({ kind: 'join', name: 'all', isListener: true }))
}
