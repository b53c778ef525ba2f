// The tests of connections that every implementation of QUIC has to pass, over sockets and in memory.

import assert from 'node:assert/strict'
import type { MakeQuic } from '@myelin/fixtures/transports/quic-engines'
import { eventually } from '@myelin/testkit'
import { type ByteStream, TransportError } from '@myelin/transport'
import {
  address,
  connect,
  echo,
  first,
  isCode,
  nothing,
  readAll,
  type Test,
  turns,
  whenClosed,
} from './quic-streams.ts'

export function testConnections(test: Test, quic: MakeQuic): void {
  test('a reader that reads nothing costs the window and the mark of the writer, and no more', async () => {
    const windowBytes = 256 * 1024
    await using pair = await connect(quic, { windowBytes })
    const { client, server } = pair
    server.attach(nothing)
    server.pause()
    let drained: () => void = () => {}
    client.attach({ ...nothing, drain: () => drained() })
    let accepted = 0
    const chunk = 16 * 1024
    for (let isStuck = false; !isStuck; ) {
      while (client.write(new Uint8Array(chunk))) accepted += chunk
      accepted += chunk
      assert.ok(client.bufferedBytes <= windowBytes + chunk)
      // What goes on leaves while the loop turns; a writer that is stuck stays so.
      const turn = new Promise<boolean>((resolve) => {
        drained = () => resolve(false)
        void turns(300).then(() => resolve(true))
      })
      isStuck = await turn
    }
    // The window, the mark, one chunk above it, and one read that was in progress.
    assert.ok(accepted <= windowBytes + 256 * 1024 + 2 * 64 * 1024 + chunk, `${accepted} bytes`)
  })

  test('a hundred connections at once each have their own bytes', async () => {
    const transport = quic()
    await using listener = await transport.listen(address, echo)
    const answers = Array.from({ length: 100 }, async (_, i) => {
      const stream = await transport.dial(first(listener))
      const answer = readAll(stream)
      stream.write(Buffer.alloc(1_000, i))
      stream.end()
      assert.deepEqual(await answer, Buffer.alloc(1_000, i))
    })
    await Promise.all(answers)
  })

  test('a connection above connectionsMax is refused, and there is room when one is gone', async () => {
    const transport = quic({ connectionsMax: 1 })
    await using listener = await transport.listen(address, echo)
    const one = await transport.dial(first(listener))
    await assert.rejects(transport.dial(first(listener)), isCode('TRANSPORT_REFUSED'))
    const closed = whenClosed(one)
    one.end()
    await closed
    // The end takes a moment to arrive there.
    const next = await eventually(() => transport.dial(first(listener)).catch(() => undefined))
    next.destroy()
  })

  test('connections from addresses that are not allowed reach nobody', async () => {
    const asked: string[] = []
    const admits = (remote: string) => {
      asked.push(remote)
      return false
    }
    const transport = quic({ admits, handshakeTimeoutMs: 1_000 })
    await using listener = await transport.listen(address, () => assert.fail('it was let in'))
    await assert.rejects(transport.dial(first(listener)), TransportError)
    assert.match(asked[0] ?? '', /^\/ip4\/127\.0\.0\.1\/udp\/\d+\/quic-v1$/)
  })

  test('a port that is taken gives its own error, and is free once the last stream is gone', async () => {
    await using pair = await connect(quic)
    const { client, server, listener } = pair
    const again = () => quic().listen(first(listener), () => {})
    await assert.rejects(again(), isCode('TRANSPORT_IN_USE'))
    await listener.close()
    await assert.rejects(again(), isCode('TRANSPORT_IN_USE'), 'its stream is still there')
    client.destroy()
    server.destroy()
    const next = await eventually(() => again().catch(() => undefined))
    await next.close()
  })

  test('both ends know the same binding, and another transport has another', async () => {
    await using pair = await connect(quic)
    await using other = await connect(quic)
    const { channelBinding: binding } = pair.client
    assert.equal(binding?.length, 32)
    assert.deepEqual(pair.server.channelBinding, binding)
    assert.notDeepEqual(other.client.channelBinding, binding)
  })

  test('a listener on all interfaces says where it is dialled, on IPv6 too', async () => {
    for (const wildcard of ['/ip4/0.0.0.0/udp/0/quic-v1', '/ip6/::1/udp/0/quic-v1']) {
      const arrival = Promise.withResolvers<ByteStream>()
      await using listener = await quic().listen(wildcard, arrival.resolve)
      for (const reached of listener.addresses)
        assert.match(reached, /^\/ip[46]\/[^/]+\/udp\/\d+\/quic-v1$/)
      const client = await quic().dial(first(listener))
      const server = await arrival.promise
      assert.equal(server.localAddress, client.remoteAddress)
      assert.equal(server.remoteAddress, client.localAddress)
      client.destroy()
      server.destroy()
    }
  })
}
