import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { MailWorld } from '@myelin/fixtures/mail/mail-world'
import { AgentKeys } from '@myelin/identity'
import { MemoryMailStore } from '@myelin/mail'
import { VirtualClock } from '@myelin/testkit'
import { DeferredParcels } from '../../../agent/src/relay/deferred-parcels.ts'

test('parcels that wait for a certificate are limited, and outlast a restart', async () => {
  const [store, clock] = [new MemoryMailStore(systemRandom), new VirtualClock()]
  const { agent } = AgentKeys.generate(systemRandom)
  const taken: number[] = []
  const take = async ({ length }: Uint8Array) => taken.push(length) > 0
  {
    using before = new DeferredParcels({
      store,
      clock,
      awaitsCertificate: () => true,
      take: async () => false,
    })
    for (const length of [10, 10, 6 * mib]) await before.add(agent, new Uint8Array(length))
    await clock.advance(60_000)
  }
  // A mailbox checks all notes when it opens.
  new MailWorld().resident({}, store)
  using _ = new DeferredParcels({ store, clock, awaitsCertificate: () => false, take })
  await clock.advance(1000)
  assert.deepEqual([taken, store.notes('deferred/').size, clock.timersPending], [[10], 0, 0])
})
