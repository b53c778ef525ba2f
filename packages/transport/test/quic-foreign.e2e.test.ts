// QUIC with independent implementations. `npm run lab -- lossy` does the same over bad links.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noOpenssl, opensslQuic } from '@myelin/fixtures/transports/quic-engines'
import {
  callFrom,
  echo,
  type ForeignStack,
  foreignBytes,
  foreignStacks,
  isEchoed,
  serveBy,
} from '@myelin/fixtures/transports/quic-foreign'
import { verifies } from '@myelin/testkit'
import type { TransportError } from '@myelin/transport'

for (const stack of foreignStacks) {
  const skip = noOpenssl || stack.skip

  test(`a client with ${stack.name} reaches a listener`, { skip }, async () => {
    verifies('R118')
    await using listener = await opensslQuic().listen('/ip4/127.0.0.1/udp/0/quic-v1', echo)
    const port = Number(listener.addresses[0]?.split('/')[4])
    assert.equal(await callFrom(stack, port), foreignBytes)
  })

  test(`a server with ${stack.name} is reached, and ignores our mark`, { skip }, async () => {
    await using server = await serveBy(stack)
    const stream = await opensslQuic().dial(`/ip4/127.0.0.1/udp/${server.port}/quic-v1`)
    assert.ok(await isEchoed(stream))
  })
}

const [aioquic] = foreignStacks as [ForeignStack]

test('a client that acknowledges packets that were never sent is cut off', {
  skip: noOpenssl || aioquic.skip,
}, async () => {
  const { promise: error, resolve: closed } = Promise.withResolvers<Error | undefined>()
  await using listener = await opensslQuic().listen('/ip4/127.0.0.1/udp/0/quic-v1', (stream) =>
    stream.attach({ data: () => {}, drain: () => {}, end: () => {}, closed }),
  )
  const port = Number(listener.addresses[0]?.split('/')[4])
  assert.equal(await callFrom(aioquic, port, 'liar'), -1)
  assert.equal(((await error) as TransportError).code, 'TRANSPORT_PROTOCOL')
})
