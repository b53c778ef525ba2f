// QUIC with independent implementations. `npm run lossy` does the same over bad links.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { noOpenssl, opensslQuic } from './quic-engines.ts'
import { callFrom, echo, foreignBytes, foreignStacks, isEchoed, serveBy } from './quic-foreign.ts'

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
