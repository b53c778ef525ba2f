// The stream of an HTX connection against a peer that has a ticket and finishes the handshake. Its frames are
// sealed with the right keys, and their values, number and order are chosen (choices.ts). A client gets them within
// frames of HTTP/2, which are chosen in the same way.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { ByteWriter, concatBytes, emptyBytes } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { type FuzzTarget, VirtualClock } from '@myelin/testkit'
import type { Carrier } from '../../../../features/htx/src/feature/carriers.ts'
import type { BrowserSocket } from '../../../../features/htx/src/feature/client/browser-socket.ts'
import { http2Frame } from '../../../../features/htx/src/feature/client/http2-frames.ts'
import { Http2Request } from '../../../../features/htx/src/feature/client/http2-request.ts'
import { htxStream } from '../../../../features/htx/src/feature/htx-stream.ts'
import { IncomingBytes } from '../../../../features/htx/src/feature/incoming-bytes.ts'
import type { HtxFrameType } from '../../../../features/htx/src/protocol/frame-layouts.ts'
import { type Agreement, HtxHandshake } from '../../../../features/htx/src/protocol/handshake.ts'
import { InnerKey } from '../../../../features/htx/src/protocol/inner-keys.ts'
import { htxProfiles } from '../../../../features/htx/src/protocol/profiles.ts'
import { boundsWith } from '../bounds.ts'
import { Choices, choiceSamples } from '../choices.ts'

/** The outer connection, from the side of the peer. */
interface Line {
  readonly carrier: Carrier
  /** What the agent has written to its carrier. */
  readonly written: Uint8Array[]
  say(bytes: Uint8Array): void
  hangUp(): void
}

type Step = 'data' | 'end' | 'credit' | 'ping' | 'update' | 'close' | 'pause' | 'write' | 'wait'

const profile = htxProfiles.myelin
const exporter = new Uint8Array(32)
const key = X25519KeyPair.fromSecret(new Uint8Array(32).fill(3))
const script: readonly Step[] = [
  'credit',
  'data',
  'write',
  'pause',
  'update',
  'data',
  'ping',
  'wait',
]
const u32 = (number: number) => new ByteWriter(4).u32(number).finish()

export const htxPeerTarget: FuzzTarget = {
  name: 'htx-peer',
  bounds: boundsWith({ msMax: 1000, outputBytesMax: 2 ** 24, allocatedBytesMax: 2 ** 29 }),
  samples: choiceSamples,
  cost: 20,
  decode: async (input) => {
    const choices = new Choices(input)
    const { random } = choices
    const clock = new VirtualClock()
    const role = random.pick(['client', 'server'] as const)
    const line = role === 'client' ? http2Line(choices) : plainLine(choices)
    const keys = role === 'client' ? { serverKey: key.publicKey } : { key }
    const ends = { localAddress: '/memory/a', remoteAddress: '/memory/b' }
    const passage = { ...keys, role, exporter, ends, carrier: line.carrier }
    const stream = htxStream(passage, { clock, random, padding: true })
    const errors: (Error | undefined)[] = []
    let dataBytes = 0
    stream.attach({
      data: ({ length }) => {
        dataBytes += length
      },
      closed: (error) => void errors.push(error),
      end: () => stream.end(),
      drain: () => {},
    })
    const say = frameWriter(choices, line, shakeHands(choices, line, role))
    for (const step of choices.list(script, ['end', 'close', 'credit'])) {
      if (step === 'pause') stream.pause()
      else if (step === 'write') stream.write(choices.bytes(u32(1), 300_000))
      else if (step === 'wait') await clock.advance(choices.value(1500, 11_000))
      else say(step)
    }
    stream.resume()
    line.hangUp()
    for (let turns = 0; turns < 1000 && errors.length === 0; turns += 1) await clock.advance(0)
    // The stream contains what is thrown within it, but no frame may make it throw.
    if (errors[0]?.cause !== undefined) throw errors[0].cause
    assert.equal(errors.length, 1, 'the end is not told once')
    assert.equal(clock.timersPending, 0, 'a timer outlives the connection')
    if (choices.isHonest) assert.equal(dataBytes, 8, 'data of an honest peer is lost')
    return dataBytes > 0 ? dataBytes : undefined
  },
}

function shakeHands(choices: Choices, line: Line, agentRole: string): Agreement | undefined {
  const own =
    agentRole === 'client'
      ? ({ role: 'server', key } as const)
      : ({ role: 'client', serverKey: key.publicKey } as const)
  using handshake = new HtxHandshake({ ...own, exporter, random: choices.random }, profile)
  for (let turn = 0; turn < 2; turn += 1) {
    const heard = concatBytes(...line.written.splice(0))
    const step = handshake.step(heard, (message) => {
      const content = choices.bytes(message.subarray(2), 65_535)
      line.say(new ByteWriter(64).bytes16(content).finish())
    })
    if (step !== undefined) return step === 'failed' ? undefined : step
  }
  return undefined
}

function frameWriter(choices: Choices, line: Line, agreed: Agreement | undefined) {
  const sealer = new InnerKey(agreed?.send ?? new Uint8Array(32), profile, 0)
  const id = () => choices.value(1, 0, 2, 3, 2 ** 31, 2 ** 53 - 1)
  const frames = {
    data: () => [0, id(), choices.bytes(u32(7), 70_000)],
    end: () => [0, id(), emptyBytes],
    ping: () => [1, 0, choices.bytes(u32(0), 70_000)],
    close: () => [2, 0, choices.bytes(u32(choices.number(0, 32)), 65_536)],
    update: () => [3, 0, choices.bytes(emptyBytes, 300)],
    credit: () => [4, id(), choices.bytes(u32(choices.number(1000, 32)), 8)],
  } satisfies Record<string, () => [HtxFrameType, number, Uint8Array]>
  return (name: keyof typeof frames) => {
    const [type, stream, content] = frames[name]()
    const head = profile.layout.encode({ type, stream, contentBytes: content.length }) as Uint8Array
    const sealed = new Uint8Array(content.length + 16)
    sealer.sealInto(content, head.subarray(3), sealed)
    if (name === 'update') sealer.update(agreed?.transcript ?? emptyBytes, 0)
    line.say(concatBytes(head, sealed))
  }
}

function plainLine(choices: Choices): Line {
  const [incoming, written] = [new IncomingBytes(), [] as Uint8Array[]]
  const hangUp = () => queueMicrotask(() => incoming.close())
  return {
    carrier: {
      incoming,
      write: (bytes) => void written.push(concatBytes(bytes, emptyBytes)),
      end: () => {},
      destroy: hangUp,
    },
    say: (bytes) => {
      for (const piece of choices.pieces(bytes)) incoming.push(piece)
    },
    written,
    hangUp,
  }
}

function http2Line(choices: Choices): Line {
  const hangUp = () => queueMicrotask(() => socket.emit('close'))
  const socket = Object.assign(new EventEmitter(), {
    unsentBytes: 0,
    send: () => {},
    end: () => {},
    destroy: hangUp,
  })
  const request = new Http2Request(socket as unknown as BrowserSocket, choices.random)
  const written: Uint8Array[] = []
  const write = request.write.bind(request)
  request.write = (bytes, done) => {
    written.push(concatBytes(bytes, emptyBytes))
    write(bytes, done)
  }
  const say = (bytes: Uint8Array) => {
    const data = choices.pieces(bytes, 16_000).map((piece) => dataFrame(choices, piece))
    const frames = concatBytes(...choices.list([controlFrame(choices)]), ...data)
    for (const piece of choices.pieces(frames)) socket.emit('data', piece)
  }
  return { carrier: request, written, say, hangUp }
}

function dataFrame(choices: Choices, bytes: Uint8Array): Uint8Array {
  if (choices.random.chance(0.8)) return http2Frame({ type: 0, flags: 0, stream: 1 }, bytes)
  const padded = concatBytes(Uint8Array.of(choices.number(3, 8)), bytes, new Uint8Array(3))
  return http2Frame({ type: 0, flags: 8, stream: 1 }, padded)
}

/** Settings, credit or a ping, and at times any other frame. */
function controlFrame(choices: Choices): Uint8Array {
  const { random } = choices
  const setting = () =>
    new ByteWriter(6).u16(random.between(1, 6)).u32(choices.number(65_535, 32)).finish()
  const [type, payload] = random.pick<readonly [number, Uint8Array]>([
    [4, concatBytes(...choices.list([setting(), setting()]))],
    [6, new Uint8Array(8)],
    [8, u32(choices.number(1000, 32))],
  ])
  const head = {
    type: choices.value(type, 0, 1, 2, 3, 5, 7, 9, 255),
    flags: choices.number(0, 8),
    stream: choices.number(0, 32),
  }
  return http2Frame(head, choices.bytes(payload, 20_000))
}
