// Two programs at the door of the agent. One shares it, and the other is limited to `data` and to ann.

import { connect, type Socket } from 'node:net'
import { utf8Encode } from '@myelin/base'
import { programCalls } from '@myelin/fixtures/agents/door-world'
import { doorPath } from '../../../../packages/door/src/protocol/door-address.ts'
import {
  encodeFrame,
  type FrameParts,
  FrameReader,
  op,
} from '../../../../packages/door/src/protocol/door-frame.ts'
import { jsonText } from '../extremes.ts'
import type { Scene } from '../scene.ts'
import { type OpenSubject, some } from '../subject.ts'

const optionsOf: Readonly<Partial<Record<keyof typeof op, object>>> = {
  hello: { version: 1, types: ['data', '*'], peers: ['ann', 'ben'] },
  message: { priority: 'normal', ttlMs: 1000, receipt: 'stored', idempotencyKey: 'a' },
  request: { priority: 'high', timeoutMs: 1000 },
  publish: { type: 'data', ifUnheard: 'ignore' },
  listen: { credit: 1000, isShared: true, isCancellable: true },
  inbox: { credit: 100_000, types: ['data', 'parcel'] },
  subscribe: { credit: 100_000 },
}

const arrivals: ReadonlySet<number> = new Set([op.message, op.request, op.stream, op.publish])

export const openDoor: OpenSubject = async (scene) => {
  const { ann, ben, removed } = scene.cast
  const { random, twister, wiretap } = scene
  const secret = utf8Encode(wiretap.secret('of a limited program', (id) => id === ann.id))
  const programs = [
    new Program(scene, {}),
    new Program(scene, { types: ['data', 'parcel'], peers: [ann.id] }),
  ]
  // Mail without a handler waits for an inbox.
  await ben.fabric.mailbox.send(scene.agent.id, 'parcel', some, { receipt: 'stored' })
  const token = await removed.invite({ lifetimeMs: 3_600_000 })
  const params: Readonly<Record<string, object>> = {
    ping: { to: 'ann', timeoutMs: 100 },
    explain: { to: 'ann' },
    anycast: { topic: 'team/news', type: 'data', payload: '', key: 'a', timeoutMs: 100 },
    services: { type: 'data', timeoutMs: 100 },
    join: { token, timeoutMs: 500 },
    'trust-add': { agent: removed.id },
    'trust-remove': { agent: ben.id },
    ...(await jobParams(scene)),
    'group-create': { name: 'door', suite: 1 },
    'group-invite': { group: 'door', agent: 'ben', text: 'a' },
    'group-propose': { group: 'door', question: 'a', choices: ['a', 'b'] },
  }
  const sometimes = <Value>(value: Value) => (random.chance(0.6) ? twister.value(value) : value)
  const operations = Object.entries(op).map(([name, code]) => ({
    target: `door ${name}`,
    weight: 3,
    send: () => {
      const program = random.pick(programs)
      const peer = random.pick(['', ann.id, ben.id, scene.agent.id, 'insider', twister.text()])
      const type = random.pick(['data', 'data', 'parcel', 'json', 'team/news', '*', twister.text()])
      const given = optionsOf[name as keyof typeof op]
      const options = given === undefined || random.chance(0.3) ? '' : jsonText(sometimes(given))
      const id = random.chance(0.9) ? random.between(0, 12) : 2 ** 31 + random.between(0, 3)
      const numbers = {
        id,
        number: random.pick([0, 1, 2 ** 32 - 1]),
        flags: random.pick([0, 0, 0, 1, 2, 4]),
      }
      const payload = program.isLimited ? secret : some
      program.write({ op: code, peer, type, options, payload, ...numbers })
    },
  }))
  const calls = [...(await programCalls()).keys()].map((method) => ({
    target: `call ${method}`,
    weight: method === 'join' ? 2 : 0.5,
    send: () => {
      const payload = utf8Encode(jsonText(sometimes(params[method] ?? { group: 'door' })))
      random.pick(programs).write({ op: op.call, id: 1, type: method, payload })
    },
  }))
  scene.opened.defer(() => {
    for (const program of programs) program.close()
  })
  return { generators: [...operations, ...calls] }
}

async function jobParams({ agent }: Scene): Promise<Record<string, object>> {
  const [queue, timeoutMs, run] = ['door', 100, 1]
  const { id } = await agent.jobs.submit(queue)
  const about = ['status', 'cancel', 'retry', 'result'].map((step) => `job-${step}`)
  return {
    ...Object.fromEntries(about.map((method) => [method, { id, timeoutMs }])),
    'job-submit': { queue, input: { a: [1] }, priority: 1, idempotencyKey: 'a', keepMs: 1000 },
    'job-events': { id, after: '1.1' },
    'job-list': { queue, state: 'waiting', before: id, limit: 10 },
    'job-queues': { at: 'ann', timeoutMs },
    'job-work': { queue, concurrency: 2, graceMs: 10, leaseMs: 200 },
    'job-yield': { run, parts: ['a'] },
    'job-step': { run, action: 'receive', name: 'a', options: { timeoutMs: 1 } },
    'job-send': { id, type: 'a', value: 1 },
    'job-limit': { queue: 'unused', limit: { starts: 9, periodMs: 100 } },
    'job-save': { run, checkpoint: 1 },
    'job-finish': { run, error: 'a', isFinal: true },
    'job-beat': { worker: 1 },
    'job-drain': { worker: 1, drainMs: 10 },
  }
}

/** Connects again whenever the agent has ended its connection. */
class Program {
  readonly isLimited: boolean
  readonly #scene: Scene
  readonly #limits: object
  #socket: Socket | undefined

  constructor(scene: Scene, limits: { types?: string[]; peers?: string[] }) {
    this.#scene = scene
    this.#limits = limits
    this.isLimited = limits.peers !== undefined
  }

  write(frame: FrameParts): void {
    const { peer = '', type = '', options = '' } = frame
    if ([peer, type, options].some((text) => Buffer.byteLength(text) > 0xffff)) return
    if (this.#socket?.writable !== true) this.#socket = this.#connect()
    this.#socket.write(encodeFrame(frame))
  }

  close(): void {
    this.#socket?.destroy()
  }

  #connect(): Socket {
    const { cast, find, home } = this.#scene
    const frames = new FrameReader()
    const socket = connect(doorPath(home)).on('error', () => {})
    socket.on('data', (chunk: Buffer) =>
      frames.push(chunk, ({ op: code, peer }) => {
        if (this.isLimited && arrivals.has(code) && peer !== cast.ann.id)
          find('a program that is limited to one peer has heard another')
      }),
    )
    socket.write(
      encodeFrame({ op: op.hello, options: JSON.stringify({ version: 1, ...this.#limits }) }),
    )
    return socket
  }
}
