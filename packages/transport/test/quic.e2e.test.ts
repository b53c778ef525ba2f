import assert from 'node:assert/strict'
import { type ChildProcess, fork } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test as register } from 'node:test'
import {
  type MakeQuic,
  noOpenssl,
  opensslQuic,
  packageQuic,
} from '@myelin/fixtures/transports/quic-engines'
import { streamTransportCompliance, verifies } from '@myelin/testkit'
import { TransportError } from '@myelin/transport'
import { loadQuic, quicIdentity } from '../src/quic/quic-native.ts'
import { testConnections } from './quic-connection-suite.ts'
import { testLanes } from './quic-lane-suite.ts'
import {
  address,
  connect,
  echo,
  first,
  isCode,
  nothing,
  portOf,
  readAll,
  whenClosed,
} from './quic-streams.ts'

verifies('R017', 'R208', 'R264', 'R268', 'R011', 'R051', 'R163')

testQuic('package', packageQuic, false)
testQuic('openssl', opensslQuic, noOpenssl)

/** The tests of one implementation of QUIC. */
function testQuic(engine: string, quic: MakeQuic, skip: string | false): void {
  const test = (title: string, body: () => Promise<void>) =>
    register(`${engine}: ${title}`, { skip }, body)

  streamTransportCompliance(
    async () => ({
      // A port of UDP that nobody has says nothing: the dialler waits this long.
      transport: quic({ handshakeTimeoutMs: 3_000 }),
      address: () => address,
      dispose: async () => {},
    }),
    { test, name: 'quic' },
  )

  /** This file again, as a process that does one thing. */
  async function far(role: string): Promise<{ child: ChildProcess; address: string }> {
    const main = new URL('quic-far.ts', import.meta.url)
    const child = fork(main, [role, engine], {
      execArgv: process.execArgv.filter((word) => /condition/.test(word)),
    })
    const [message] = await once(child, 'message')
    return { child, address: String(message) }
  }

  test('a peer that vanishes is noticed, and an idle one that is there is kept', async () => {
    const options = { idleTimeoutMs: 400, keepAliveMs: 100 }
    await using idle = await connect(quic, options)
    let isIdleClosed = false
    idle.client.attach({
      ...nothing,
      closed: () => {
        isIdleClosed = true
      },
    })
    for (let round = 0; round < 2; round += 1) {
      const { child, address: target } = await far('listen')
      const stream = await quic(options).dial(target)
      const closed = whenClosed(stream)
      // SIGKILL: its system sends nothing for a socket of UDP that is gone.
      child.kill('SIGKILL')
      // By the idle timeout, or sooner where the system says that nobody is there any more.
      assert.ok((await closed) instanceof TransportError)
    }
    assert.equal(isIdleClosed, false, 'two idle timeouts have passed')
  })

  test('a process whose streams have ended and whose listener is closed has nothing left to do', async () => {
    const { child } = await far('finish')
    const [code] = await once(child, 'exit')
    assert.equal(code, 0)
  })

  test('datagrams of strangers that are no QUIC, or the start of it, do no harm', async () => {
    const transport = quic({ handshakeTimeoutMs: 2_000 })
    await using listener = await transport.listen(address, echo)
    const socket = createSocket('udp4')
    for (let i = 0; i < 2_000; i += 1) {
      const bytes = Buffer.alloc(1 + ((i * 37) % 1_400), i)
      // Every other one has the form of an Initial of version 1 (RFC 9000 §17.2.2).
      if (i % 2 === 0) Buffer.of(0xc3, 0, 0, 0, 1, 8).copy(bytes)
      socket.send(bytes, portOf(listener), '127.0.0.1')
    }
    const stream = await transport.dial(first(listener))
    const answer = readAll(stream)
    stream.write(Uint8Array.of(1, 2, 3))
    stream.end()
    assert.deepEqual(await answer, Buffer.of(1, 2, 3))
    socket.close()
  })

  test('a stranger that connects and says nothing, or nonsense, is sent away and keeps nobody out', async () => {
    const transport = quic({ handshakeTimeoutMs: 300 })
    let streams = 0
    await using listener = await transport.listen(address, (stream) => {
      streams += 1
      echo(stream)
    })
    const native = await loadQuic()
    const { config } = quicIdentity(native, {
      handshakeTimeout: 5_000,
      maxIdleTimeout: 30_000,
      keepAliveInterval: 1_000,
      maxConcurrentStreamLimit: 10,
      maxStreamData: 100_000,
      maxConnectionData: 100_000,
      receiveBufferSize: 100_000,
      sendBufferSize: 100_000,
    })
    const client = new native.Client(config, 0)
    const silent = await client.outboundConnection('127.0.0.1', portOf(listener))
    const loud = await client.outboundConnection('127.0.0.1', portOf(listener))
    const nonsense = await loud.outboundStream()
    await nonsense.write(Buffer.from('GET / HTTP/1.1\r\n'))
    const stream = await transport.dial(first(listener))
    for (const stranger of [silent, loud])
      await assert.rejects(stranger.inboundStream(), /closed by peer/)
    assert.equal(streams, 1)
    const odd = await client.outboundConnection('127.0.0.1', portOf(listener))
    const main = await odd.outboundStream()
    await main.write(Uint8Array.of(1, 4, 127, 0, 0, 1, 0, 80))
    assert.equal((await main.read(1))?.[0], 1)
    const other = await odd.outboundStream()
    await other.write(Uint8Array.of(77))
    await assert.rejects(odd.inboundStream(), /closed by peer/, 'a stream of an unknown kind')
    stream.destroy()
    client.abort()
  })

  test('handshakes that stall keep nobody out', async () => {
    const transport = quic({ handshakeTimeoutMs: 3_000 })
    await using listener = await transport.listen(address, echo)
    // Carries the first word of each dialler to the listener, and nothing after it.
    const relay = createSocket('udp4')
    const begun = Promise.withResolvers<void>()
    const callers = new Set<number>()
    let answers = 0
    relay.on('message', (bytes, { port }) => {
      if (port === portOf(listener)) {
        answers += 1
        if (answers === 3) begun.resolve()
      } else if (!callers.has(port)) {
        callers.add(port)
        relay.send(bytes, portOf(listener), '127.0.0.1')
      }
    })
    relay.bind(0, '127.0.0.1')
    await once(relay, 'listening')
    const target = `/ip4/127.0.0.1/udp/${relay.address().port}/quic-v1`
    const stop = new AbortController()
    const { signal } = stop
    const stalled = [1, 2, 3].map(() =>
      quic()
        .dial(target, { signal })
        .catch((error) => error),
    )
    await begun.promise
    const stream = await transport.dial(first(listener))
    stream.destroy()
    stop.abort()
    for (const error of await Promise.all(stalled)) assert.ok(isCode('TRANSPORT_ABORTED')(error))
    relay.close()
  })

  testConnections(test, quic)
  testLanes(test, quic)
}
