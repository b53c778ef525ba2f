// A batch of mails travels as one message. Two mails must not share a compression context, so the session is told.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import type { Mail, MailBatch } from '@myelin/mail'
import type { RequestOptions } from '@myelin/session'
import type { Link } from '../../connections/src/links.ts'
import { directPath } from '../../mail/src/mailbox/direct-path.ts'

const [alice, bob] = [AgentKeys.generate(systemRandom), AgentKeys.generate(systemRandom)]
const mail = (sequence: number): Mail => ({
  id: systemRandom.fill(new Uint8Array(16)),
  type: 'data',
  priority: 'normal',
  sequence,
  createdMs: 1,
  expiresMs: 2,
  receipt: 'stored',
  isKeyed: false,
  payload: new Uint8Array(1000),
})

test('a lone mail may be compressed, several in one message may not', async () => {
  const given: (boolean | undefined)[] = []
  const request = async (_type: string, _payload: Uint8Array, { isJoined }: RequestOptions) => {
    given.push(isJoined)
    return { payload: new Uint8Array(0), release: () => {} }
  }
  const path = directPath({
    clock: systemClock,
    link: () => ({ session: { request } }) as unknown as Link,
    hasAddress: () => true,
    keep: () => ({ [Symbol.dispose]: () => {} }),
  })
  const { signal } = new AbortController()
  for (const mails of [[mail(1)], [mail(2), mail(3)]]) {
    const batch: MailBatch = {
      from: alice.agent,
      to: bob.agent,
      epoch: new Uint8Array(8),
      floors: [1, 1, 1, 1],
      mails,
    }
    await path.carry(batch, signal)
  }
  assert.deepEqual(given, [false, true])
})
