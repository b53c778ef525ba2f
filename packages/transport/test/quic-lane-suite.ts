// The tests of lanes that every implementation of QUIC has to pass, over sockets and in memory.

import assert from 'node:assert/strict'
import type { MakeQuic } from '@myelin/fixtures/transports/quic-engines'
import type { ByteStream } from '@myelin/transport'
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

export function testLanes(test: Test, quic: MakeQuic): void {
  test('lanes carry bytes beside the main stream, opened by either side', async () => {
    await using pair = await connect(quic)
    const { client, server, lanesOf } = pair
    client.attach(nothing)
    server.attach(nothing)
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      lanesOf(to).accept(echo)
      const sent = Buffer.alloc(300_000, 7)
      const lanes = Array.from({ length: 20 }, () => lanesOf(from).open())
      const answers = lanes.map(readAll)
      for (const lane of lanes) {
        assert.equal(lane.remoteAddress, from.remoteAddress)
        lane.write(sent)
        lane.end()
      }
      for (const answer of await Promise.all(answers)) assert.deepEqual(answer, sent)
    }
  })

  test('a lane whose reader is slow holds up neither another lane nor the main stream', async () => {
    await using pair = await connect(quic, { windowBytes: 128 * 1024 })
    const { client, server, lanesOf } = pair
    const slow = Promise.withResolvers<ByteStream>()
    echo(server)
    lanesOf(server).accept((lane) => {
      lanesOf(server).accept(echo)
      lane.attach(nothing)
      lane.pause()
      slow.resolve(lane)
    })
    const stuck = lanesOf(client).open()
    stuck.attach(nothing)
    // More than any engine's window and buffers take.
    for (let i = 0; i < 200; i += 1) stuck.write(new Uint8Array(16 * 1024))
    await slow.promise
    const lane = lanesOf(client).open()
    const both = [readAll(lane), readAll(client)]
    const send = (stream: ByteStream) => {
      for (let i = 0; i < 100; i += 1) stream.write(new Uint8Array(10_000))
      stream.end()
    }
    send(lane)
    assert.equal((await both[0])?.length, 1_000_000)
    assert.ok(stuck.bufferedBytes > 0)
    send(client)
    assert.equal((await both[1])?.length, 1_000_000)
  })

  test('lanes that arrive before anybody asks for them wait', async () => {
    await using pair = await connect(quic)
    const { client, server, lanesOf } = pair
    client.attach(nothing)
    const lane = lanesOf(client).open()
    const answer = readAll(lane)
    lane.write(Uint8Array.of(5))
    lane.end()
    const main = new Promise((resolve) => server.attach({ ...nothing, data: resolve }))
    client.write(Uint8Array.of(1))
    await main
    await turns(50)
    lanesOf(server).accept(echo)
    assert.deepEqual(await answer, Buffer.of(5))
  })

  test('a lane that is destroyed ends there with an error, and the connection goes on', async () => {
    await using pair = await connect(quic)
    const { client, server, lanesOf } = pair
    echo(server)
    const arrival = Promise.withResolvers<void>()
    const broken = Promise.withResolvers<Error | undefined>()
    lanesOf(server).accept((lane) =>
      lane.attach({ ...nothing, data: () => arrival.resolve(), closed: broken.resolve }),
    )
    const lane = lanesOf(client).open()
    lane.write(Uint8Array.of(1))
    await arrival.promise
    lane.destroy()
    assert.ok(isCode('TRANSPORT_RESET')(await broken.promise))
    const answer = readAll(client)
    client.write(Uint8Array.of(2))
    client.end()
    assert.deepEqual(await answer, Buffer.of(2))
  })

  test('lanes end with the main stream, whichever way it ends', async () => {
    for (const end of ['end', 'destroy'] as const) {
      await using pair = await connect(quic)
      const { client, server, lanesOf } = pair
      const arrival = Promise.withResolvers<void>()
      const there = Promise.withResolvers<unknown>()
      lanesOf(server).accept((lane) =>
        lane.attach({ ...nothing, data: () => arrival.resolve(), closed: there.resolve }),
      )
      const lane = lanesOf(client).open()
      const here = whenClosed(lane)
      lane.write(Uint8Array.of(1))
      await arrival.promise
      client.attach(nothing)
      server.attach({ ...nothing, end: () => server.end() })
      client[end]()
      await here
      await there.promise
      const late = lanesOf(client).open()
      await whenClosed(late)
    }
  })

  test('lanes are bounded on both sides', async () => {
    await using pair = await connect(quic, { lanesMax: 3 })
    const { client, server, lanesOf } = pair
    client.attach(nothing)
    lanesOf(server).accept(echo)
    const lanes = [1, 2, 3].map(() => lanesOf(client).open())
    assert.throws(() => lanesOf(client).open(), isCode('TRANSPORT_EXHAUSTED'))
    const [one] = lanes
    const answer = readAll(one ?? assert.fail())
    one?.end()
    await answer
    await turns(5)
    lanesOf(client).open()

    const arrival = Promise.withResolvers<ByteStream>()
    await using strict = await quic({ lanesMax: 3 }).listen(address, arrival.resolve)
    const generous = await quic({ lanesMax: 100 }).dial(first(strict))
    generous.attach(nothing)
    const closed = whenClosed(await arrival.promise)
    for (let i = 0; i < 5; i += 1) generous.lanes?.open()
    assert.ok(isCode('TRANSPORT_PROTOCOL')(await closed))
    server.destroy()
  })
}
