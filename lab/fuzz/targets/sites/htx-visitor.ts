// A site with an agent behind it against a visitor over HTTP/1.1 or HTTP/2. The requests are well-formed; their
// values, number and order are chosen (choices.ts). The connection is in memory.

import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { type Duplex, duplexPair } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import { ByteWriter, concatBytes, emptyBytes, latin1Encode } from '@myelin/base'
import { X25519KeyPair } from '@myelin/crypto'
import { carryTicket, createTicket, TicketGate } from '@myelin/htx'
import type { FuzzTarget } from '@myelin/testkit'
import { http2Frame } from '../../../../features/htx/src/feature/client/http2-frames.ts'
import { Visitors } from '../../../../features/htx/src/feature/server/visitors.ts'
import { webSite } from '../../../../features/htx/src/feature/server/web-site.ts'
import { boundsWith } from '../bounds.ts'
import { Choices, choiceSamples } from '../choices.ts'
import { nowMs } from './site-credentials.ts'

interface Request {
  readonly method: string
  readonly path: string
  readonly fields: readonly (readonly [string, string])[]
  readonly body: Uint8Array
}

const pair = X25519KeyPair.fromSecret(new Uint8Array(32).fill(3))
const key = { id: new Uint8Array(8), publicKey: pair.publicKey, pair }
const paths = [
  '',
  '*',
  '//',
  '/%',
  '/%00',
  '/../..',
  '/%2e%2e/',
  `/${'a'.repeat(20_000)}`,
  '/\xff',
  'http://a/',
]
const webSocketKey = ['sec-websocket-key', `${'A'.repeat(22)}==`] as const
const upgrade = [
  ['connection', 'upgrade'],
  ['upgrade', 'websocket'],
  ['sec-websocket-version', '13'],
  webSocketKey,
] as const
const fields = [
  ...upgrade,
  ...['0', '1', '-1', String(2 ** 53), '1e300'].map((n) => ['content-length', n] as const),
  ['transfer-encoding', 'chunked'],
  ['expect', '100-continue'],
  ['expect', 'more'],
  ['cookie', `__Host-bn=${'A'.repeat(5000)}`],
  ['sec-websocket-protocol', ',,'],
  ['__proto__', '1'],
  [':protocol', 'websocket'],
] as const

export const htxVisitorTarget: FuzzTarget = {
  name: 'htx-visitor',
  bounds: boundsWith({ msMax: 1000, outputBytesMax: 2 ** 22, allocatedBytesMax: 2 ** 28 }),
  samples: choiceSamples,
  cost: 20,
  decode: async (input) => {
    const choices = new Choices(input)
    const [thrown, gate] = [[] as unknown[], new TicketGate(() => [key])]
    const failed = (cause: unknown) => void thrown.push(cause)
    const seen = { agents: 0, answerBytes: 0 }
    const place = choices.random.chance(0.2) ? await otherServer() : import.meta.dirname
    using site = webSite(place, undefined, failed)
    const visitors = new Visitors({
      site,
      failed,
      isNamedIn: () => true,
      admit: (ticket) => (gate.accepts(ticket, nowMs) ? key : undefined),
      onAgent: () => {
        seen.agents += 1
      },
    })
    const isModern = choices.random.chance(0.5)
    const [near, far] = duplexPair()
    visitors.take(asSocket(near, isModern))
    far
      .on('error', () => {})
      .on('data', ({ length }) => {
        seen.answerBytes += length
      })
    const hasTicket = choices.random.chance(0.5)
    const requests = choices.list(
      [requestOf(choices, hasTicket, isModern)],
      [requestOf(choices, false, isModern)],
    )
    far.write(isModern ? modern(choices, requests) : concatBytes(...requests.map(classic)))
    for (let turns = choices.value(8, 0, 1, 2, 3, 4); turns > 0; turns -= 1) await turn()
    for (const end of [near, far]) end.destroy()
    visitors.close()
    await turn()
    // The site contains what is thrown within it, but no request may make it throw.
    if (thrown.length > 0) throw thrown[0]
    assert.ok(seen.agents <= (hasTicket ? 1 : 0), 'an agent without a ticket of its own')
    return seen.answerBytes > 0 ? seen.answerBytes : undefined
  },
}

let listening: Promise<string> | undefined

/** The server of a site that is no folder, on loopback. It does not keep the process alive. */
function otherServer(): Promise<string> {
  listening ??= new Promise((resolve) => {
    const server = createServer((asked, answer) => asked.resume() && answer.end('page'))
    server.on('connection', (socket) => socket.unref()).unref()
    server.listen(0, '127.0.0.1', () =>
      resolve(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
    )
  })
  return listening
}

function asSocket(stream: Duplex, isModern: boolean): Socket {
  const alpnProtocol = isModern ? 'h2' : 'http/1.1'
  return Object.assign(stream, {
    alpnProtocol,
    setTimeout: () => stream,
    destroySoon: () => stream.end(() => stream.destroy()),
  }) as unknown as Socket
}

function requestOf(choices: Choices, hasTicket: boolean, isModern: boolean): Request {
  const { random } = choices
  const ticket = choices.bytes(createTicket(key, { random, nowMs }) as Uint8Array, 3000)
  const place = random.pick(['cookie', 'query', 'body'] as const)
  const { cookie, query, body } = carryTicket(hasTicket ? ticket : new Uint8Array(150), place)
  const content = choices.bytes(latin1Encode(body), 16_384)
  const usual: (readonly [string, string])[] = [
    ['host', 'site'],
    ['cookie', cookie],
  ]
  if (content.length > 0) usual.push(['content-length', String(content.length)])
  else if (!isModern && random.chance(0.3)) usual.push(...upgrade)
  return {
    method: choices.value(
      body === '' ? 'GET' : 'POST',
      'HEAD',
      'CONNECT',
      'OPTIONS',
      'POST',
      'PRI',
      '',
    ),
    path: choices.value(`${random.pick(['/', '/htx-visitor.ts'])}?${query}`, ...paths),
    fields: choices.list(usual, fields),
    body: content,
  }
}

function classic({ method, path, fields, body }: Request): Uint8Array {
  const lines = [`${method} ${path} HTTP/1.1`, ...fields.map((field) => field.join(': ')), '', '']
  return concatBytes(latin1Encode(lines.join('\r\n')), body)
}

function modern(choices: Choices, requests: readonly Request[]): Uint8Array {
  const u32 = (number: number) => new ByteWriter(4).u32(number).finish()
  const frame = (type: number, flags: number, stream: number, payload: Uint8Array = emptyBytes) =>
    http2Frame({ type, flags, stream }, payload)
  const frames = requests.flatMap(({ method, path, fields, body }, i) => {
    const stream = choices.number(2 * i + 1, 31)
    const named = [
      [':method', method],
      [':scheme', 'https'],
      [':authority', 'site'],
      [':path', path],
    ] as const
    const block = concatBytes(...[...choices.list(named), ...fields].map(literal))
    const others = [
      frame(3, 0, stream, u32(choices.random.pick([0, 8, 2 ** 32 - 1]))),
      frame(7, 0, 0, concatBytes(u32(0), u32(choices.random.pick([0, 1])))),
      frame(8, 0, stream, u32(2 ** 31 - 1)),
      frame(4, 0, 0, concatBytes(Uint8Array.of(0, 4), u32(choices.random.pick([0, 2 ** 31])))),
      frame(0, 1, stream),
    ]
    return choices.list(
      [frame(1, choices.value(4, 0, 5), stream, block), frame(0, 0, stream, body)],
      others,
    )
  })
  return concatBytes(latin1Encode('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frame(4, 0, 0), ...frames)
}

/** A field that is neither indexed nor compressed (RFC 7541 §6.2.2). */
function literal(field: readonly [string, string]): Uint8Array {
  const writer = new ByteWriter(64).u8(0)
  for (const text of field) {
    writer.u8(Math.min(text.length, 127))
    let left = text.length - 127
    for (; left >= 128; left >>= 7) writer.u8((left & 127) | 128)
    if (left >= 0) writer.u8(left)
    writer.put(latin1Encode(text))
  }
  return writer.finish()
}
