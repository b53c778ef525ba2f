import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { builtInMessageTypes } from '@myelin/wire'
import { Messenger, type MessengerParts } from '../src/messenger.ts'

test('a peer of release 0.1 is not asked for a streamed answer', async () => {
  const link = {
    gate: { outgoing: () => 'allowed' },
    session: { peer: { agent: 'old' }, agreement: { extensions: ['roaming'] } },
  }
  const messenger = new Messenger({
    clock: new VirtualClock(),
    types: builtInMessageTypes(),
    shedding: { pressure: 'none' },
    targets: {
      whenResolved: () => undefined,
      through: (_to: string, _options: object, use: (one: object) => void) => use(link),
    },
  } as unknown as MessengerParts)
  await assert.rejects(messenger.requestStream('old', 'json', 1).next(), {
    code: 'FABRIC_PEER_OUTDATED',
    message: /old cannot stream answers; update it/,
  })
})
