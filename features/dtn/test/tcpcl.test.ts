import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, err, hexDecode, hexEncode, ok, type Result } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { type BundleLink, type LayerStream, type TcpclOptions, TcpclSession } from '../src/index.ts'
import {
  decodeTcpclMessage,
  encodeContactHeader,
  encodeTcpclMessage,
  type TcpclMessage,
} from '../src/layers/tcpcl-message.ts'

interface End {
  readonly session: TcpclSession
  readonly taken: Uint8Array[]
  readonly reasons: string[]
  link: BundleLink | undefined
}

/** Two sessions over a pair of streams; `answer` decides on bundles of the passive one. */
function pair(clock: Clock, answer: () => Result<'stored' | 'known'> = () => ok('stored')) {
  const ends: End[] = []
  const make = (isActive: boolean, extra: Partial<TcpclOptions> = {}): End => {
    const index = ends.length
    const other = () => ends[1 - index]?.session
    const stream: LayerStream = {
      write(bytes) {
        const copy = bytes.slice()
        queueMicrotask(() => {
          // In two pieces, wherever that falls.
          other()?.data(copy.subarray(0, 3))
          if (copy.length > 3) other()?.data(copy.subarray(3))
        })
        return true
      },
      pause: () => {},
      resume: () => {},
      end: () => queueMicrotask(() => queueMicrotask(() => other()?.ended())),
      destroy: () => other()?.ended(),
      secure: () => Promise.reject(new Error('no TLS here')),
    }
    const taken: Uint8Array[] = []
    const reasons: string[] = []
    const end: End = {
      taken,
      reasons,
      link: undefined,
      session: new TcpclSession({
        node: isActive ? 'dtn://a/' : 'dtn://b/',
        isActive,
        clock,
        stream,
        take: async (bundle) => {
          taken.push(bundle)
          return answer()
        },
        opened: (link) => {
          end.link = link
        },
        closed: (reason) => reasons.push(reason),
        ...extra,
      }),
    }
    ends.push(end)
    return end
  }
  return { passive: make(false), active: make(true) }
}

const settle = () => new Promise((resolve) => setImmediate(resolve))

test('messages are as RFC 9174 draws them', () => {
  assert.equal(hexEncode(encodeContactHeader(true)), '64746e210401')
  const init = {
    kind: 'init',
    keepaliveS: 30,
    segmentBytesMax: 256,
    transferBytesMax: 512,
    node: 'dtn://a/',
    extensions: [],
  } as const
  const data = new Uint8Array([1, 2])
  const length = { type: 1, isCritical: true, value: new Uint8Array(8) }
  const cases: readonly (readonly [TcpclMessage, string])[] = [
    [init, '07001e00000000000001000000000000000200000864746e3a2f2f612f00000000'],
    [
      { kind: 'segment', isStart: true, isEnd: false, transfer: 5, extensions: [length], data },
      '0102000000000000000500 00000d 0100010008 0000000000000000 0000000000000002 0102',
    ],
    [
      { kind: 'segment', isStart: false, isEnd: true, transfer: 5, extensions: [], data },
      '0101000000000000000500000000000000020102',
    ],
    [
      { kind: 'ack', isStart: false, isEnd: true, transfer: 5, bytes: 4 },
      '020100000000000000050000000000000004',
    ],
    [{ kind: 'refuse', reason: 'no_resources', transfer: 5 }, '03020000000000000005'],
    [{ kind: 'keepalive' }, '04'],
    [{ kind: 'terminate', isReply: true, reason: 'busy' }, '050103'],
    [{ kind: 'reject', reason: 1, header: 0x99 }, '060199'],
  ]
  for (const [message, drawn] of cases) {
    const hex = drawn.replaceAll(' ', '')
    assert.equal(hexEncode(encodeTcpclMessage(message)), hex)
    const bytes = hexDecode(hex) ?? new Uint8Array()
    assert.deepEqual(decodeTcpclMessage(bytes, 100), { message, bytes: bytes.length })
    for (let end = 1; end < bytes.length; end += 1) {
      const cut = decodeTcpclMessage(bytes.subarray(0, end), 100)
      assert.ok(
        'needs' in cut && cut.needs > end && cut.needs <= bytes.length,
        `${message.kind} ${end}`,
      )
    }
  }
})

test('announced lengths are judged before anybody waits for them', () => {
  const refused: Readonly<Record<string, string>> = {
    '99': 'tcpcl_type_unknown',
    '010100000000000000050000000000ffffff': 'tcpcl_segment_too_long',
    '0101000000000000000 5ffffffffffffffff': 'tcpcl_length',
    '010300000000000000057fffffff0000000000': 'tcpcl_extensions_invalid',
    [`07001e${'00'.repeat(16)}ffff${'00'.repeat(4)}`]: 'tcpcl_node_invalid',
  }
  for (const [hex, fault] of Object.entries(refused)) {
    const bytes = hexDecode(hex.replaceAll(' ', '')) ?? new Uint8Array()
    assert.deepEqual(decodeTcpclMessage(bytes, 1000), { fault }, hex)
  }
})

test('bundles go both ways, long ones in segments, and are taken when they are kept', async () => {
  const { active, passive } = pair(new VirtualClock())
  await settle()
  assert.equal(active.link?.neighbour, 'dtn://b/')
  assert.equal(passive.link?.neighbour, 'dtn://a/')
  const long = new Uint8Array(3 * 2 ** 20 + 5).fill(7)
  const outcomes = await Promise.all([
    active.link?.send(long),
    active.link?.send(new Uint8Array([1])),
    passive.link?.send(new Uint8Array([2])),
  ])
  assert.deepEqual(outcomes, ['taken', 'taken', 'taken'])
  assert.deepEqual(passive.taken, [long, new Uint8Array([1])])
  assert.deepEqual(active.taken, [new Uint8Array([2])])
  active.session.close()
  await settle()
  assert.deepEqual([active.reasons.length, passive.reasons.length], [1, 1])
  await assert.rejects(async () => active.link?.send(new Uint8Array([1])), { code: 'DTN_NODE' })
})

test('a session that ends finishes the transfer under way and begins none', async () => {
  const { active, passive } = pair(new VirtualClock())
  await settle()
  const link = active.link as BundleLink
  const begun = link.send(new Uint8Array(10))
  // It begins when this turn is over, the next one after it.
  await Promise.resolve()
  const queued = link.send(new Uint8Array(20))
  active.session.close()
  assert.equal(await begun, 'taken')
  await assert.rejects(queued, { code: 'DTN_NODE' })
  await settle()
  assert.deepEqual(
    passive.taken.map(({ length }) => length),
    [10],
  )
  assert.deepEqual(active.reasons, ['the session has ended in order'])
})

test('a bundle that is not kept is refused, and the session goes on', async () => {
  const answers = [err('store_full'), ok('known')] as Result<'known'>[]
  const { active } = pair(new VirtualClock(), () => answers.shift() ?? ok('stored'))
  await settle()
  const send = () => active.link?.send(new Uint8Array([1]))
  assert.deepEqual([await send(), await send(), await send()], ['refused', 'taken', 'taken'])
})

test('an acknowledgement of the whole length counts without its flags, as some peers send it', async () => {
  const said: Uint8Array[] = []
  let link: BundleLink | undefined
  const session = new TcpclSession({
    node: 'dtn://a/',
    isActive: true,
    clock: new VirtualClock(),
    stream: {
      write: (bytes) => said.push(bytes) > 0,
      pause() {},
      resume() {},
      end() {},
      destroy() {},
      secure: async () => {},
    },
    take: async () => ok('stored'),
    opened: (opened) => {
      link = opened
    },
    closed: () => {},
  })
  const sizes = { segmentBytesMax: 2, transferBytesMax: 100 }
  session.data(encodeContactHeader(false))
  session.data(
    encodeTcpclMessage({ kind: 'init', keepaliveS: 0, ...sizes, node: 'dtn://b/', extensions: [] }),
  )
  const outcome = link?.send(new Uint8Array(3))
  await settle()
  // Header, introduction, and two segments of what the peer takes.
  assert.equal(said.length, 4)
  const ack = { kind: 'ack', isStart: false, isEnd: false, transfer: 0 } as const
  for (const bytes of [2, 3]) session.data(encodeTcpclMessage({ ...ack, bytes }))
  assert.equal(await outcome, 'taken')
})

test('silence ends a session, keepalives do not let it come to that', async () => {
  const clock = new VirtualClock()
  const { active, passive } = pair(clock)
  await clock.advance(600_000)
  assert.deepEqual([active.reasons, passive.reasons], [[], []])
  const alone = new TcpclSession({
    node: 'dtn://c/',
    isActive: true,
    clock,
    stream: {
      write: () => true,
      pause() {},
      resume() {},
      end() {},
      destroy() {},
      secure: async () => {},
    },
    take: async () => ok('stored'),
    opened: () => assert.fail('nobody is there'),
    closed: (reason) => assert.equal(reason, 'contact_failure'),
  })
  await clock.advance(20_000)
  alone.data(new Uint8Array([1]))
})

test('what is no TCPCL, speaks before TLS or wants what we must have ends at once', async () => {
  const clock = new VirtualClock()
  const outcomeOf = (bytes: Uint8Array, tls: TcpclOptions['tls']) => {
    const reasons: string[] = []
    const session = new TcpclSession({
      node: 'dtn://c/',
      isActive: false,
      clock,
      tls,
      stream: {
        write: () => true,
        pause() {},
        resume() {},
        end() {},
        destroy() {},
        secure: async () => {},
      },
      take: async () => ok('stored'),
      opened: () => {},
      closed: (reason) => reasons.push(reason),
    })
    session.data(bytes)
    return reasons[0]
  }
  assert.match(
    outcomeOf(new TextEncoder().encode('GET / HTTP/1.1'), 'off') ?? '',
    /does not use TCPCL/,
  )
  assert.equal(outcomeOf(encodeContactHeader(false), 'required'), 'contact_failure')
  const early = new Uint8Array([...encodeContactHeader(true), 4])
  assert.equal(outcomeOf(early, 'offered'), 'unencrypted bytes arrived before TLS')
  assert.equal(outcomeOf(encodeContactHeader(true).with(4, 3), 'off'), 'version_mismatch')
})
