// An agent with a door, its peer, and doors that misbehave, for the compliance cases.

import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAgent, openDoor } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { encodeFrame, FrameReader, op } from '../../packages/door/src/protocol/door-frame.ts'
import { Daemon } from './daemon.ts'
import { openPeer } from './peer.ts'
import { longBehaviours } from './peer-long-work.ts'

/** What cases may write in braces. */
export type Places = Readonly<Record<string, string>>

export interface Scene extends AsyncDisposable {
  readonly places: Places
  readonly daemon: Daemon
}

/** What each misbehaving door sends when a program has said hello. Undefined ends the connection. */
const misbehaviours: Readonly<Record<string, Buffer | undefined>> = {
  silent: undefined,
  // The field of the peer is longer than the frame.
  malformed: Buffer.from('00000010020000ff000000010000000000000000', 'hex'),
  endless: Buffer.from('ffffffff02000000000000010000000000000000', 'hex'),
  newer: failure('the agent speaks version 2'),
}

const member = { listen: ['/ip4/127.0.0.1/tcp/0'], mesh: { isOn: true } }

export async function openScene(): Promise<Scene> {
  await using opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-'))
  opened.defer(() => rmSync(folder, { recursive: true }))
  const peer = await openPeer(member, longBehaviours)
  // One of its handlers never ends.
  opened.defer(() => peer.close({ drainMs: 0 }))
  const agent = opened.use(await createAgent({ ...member, name: 'worker' }))
  await agent.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
  peer.mesh?.subscribe('echoes', () => {})
  await Promise.all([
    eventually(() => agent.mesh?.callable('echoes').length === 1),
    agent.cluster.start([agent.id]),
    ...[agent, peer].map(({ claims }) => claims.start([agent.id, peer.id])),
  ])
  const door = opened.use(openDoor(agent))
  const daemon = opened.use(new Daemon(folder))
  const places: Record<string, string> = {
    door: join(folder, 'door.sock'),
    nowhere: join(folder, 'nowhere.sock'),
    agent: agent.id,
    peer: peer.id,
    token: await peer.invite({ roles: ['member'] }),
    daemon: daemon.link,
    daemonSocket: daemon.socket,
    daemonToken: await peer.invite({ roles: ['member'] }),
  }
  await door.listen(places.door as string)
  for (const [name, bytes] of Object.entries(misbehaviours)) {
    const path = join(folder, `${name}.sock`)
    places[name] = path
    opened.use(
      await listen(path, (program) => program.once('data', () => program.end(bytes ?? ''))),
    )
  }
  const mocks = { narrow: serveNarrowly, confused: serveConfused, outdated: serveOutdated }
  for (const [name, serve] of Object.entries(mocks)) {
    const path = join(folder, `${name}.sock`)
    places[name] = path
    opened.use(await listen(path, serve))
  }
  const resources = opened.move()
  return { places, daemon, [Symbol.asyncDispose]: () => resources.disposeAsync() }
}

/** Serves programs at a Unix socket. */
export async function listen(
  path: string,
  serve: (program: Socket) => void,
): Promise<AsyncDisposable> {
  const server = createServer((program) => {
    program.on('error', () => {})
    serve(program)
  })
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  server.once('error', reject).listen(path, resolve)
  await promise
  return server
}

/** A `fail` frame that belongs to no operation. */
function failure(message: string): Buffer {
  const payload = Buffer.from(JSON.stringify({ code: 'NODE_DOOR', message, kind: 'usage' }))
  return encodeFrame({ op: op.fail, payload })
}

/** A door with a small window, which takes its time and ends the connection of a program that sends more. */
function serveNarrowly(program: Socket): void {
  const windowBytes = 1000
  const frames = new FrameReader()
  let openBytes = 0
  program.on('data', (chunk: Buffer) => {
    frames.push(chunk, ({ op: operation, id, bytes }) => {
      if (operation === op.hello) {
        program.write(greeting(id, windowBytes))
        return
      }
      if (openBytes >= windowBytes) program.end(failure('the program sent more than its window'))
      openBytes += bytes
      setTimeout(() => {
        openBytes -= bytes
        if (!program.writable) return
        program.write(encodeFrame({ op: op.credit, number: bytes }))
        program.write(encodeFrame({ op: op.answer, id }))
      }, 20)
    })
  })
}

/** A door that sends frames about things that are not open, and then ends the connection. */
function serveConfused(program: Socket): void {
  program.once('data', () => {
    program.write(greeting(1, 1_000_000))
    const payload = Buffer.from('{"code":"NODE_DOOR","message":"about nothing","kind":"usage"}')
    for (let operation = 0; operation < 32; operation += 1)
      for (const id of [1, 7, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1])
        for (const number of [0, 1, 2 ** 31 + 7])
          program.write(encodeFrame({ op: operation, id, number, peer: 'x', type: 'x', payload }))
    program.end()
  })
}

/** The door of 0.3.0, which lacks the extension `read`. */
function serveOutdated(program: Socket): void {
  program.once('data', () => program.write(greeting(1, 1_000_000, ['requests', 'streams'])))
}

function greeting(id: number, windowBytes: number, extensions = ['requests', 'read']): Buffer {
  const about = { agent: '', name: '', addresses: [], windowBytes, extensions }
  return encodeFrame({ op: op.answer, id, payload: Buffer.from(JSON.stringify(about)) })
}
