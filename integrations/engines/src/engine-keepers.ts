// Lets an engine keep mail for agents that cannot be reached, as one of the keepers that
// `sealedPath` tries.

import { type Clock, hasReason, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import {
  type MailKeepers,
  type Parcel,
  type PeerRecordStore,
  parcelIdOf,
  RecordSearch,
  tooLargeForPath,
} from '@myelin/mail'
import type { MailEngine } from './mail-engine.ts'

/**
 * Makes the engine a keeper. `book` learns the peer records of agents that have mail waiting and
 * that this agent has not met.
 */
export function engineKeepers(
  engine: MailEngine,
  book: PeerRecordStore,
  clock: Clock,
): MailKeepers {
  const watchers = new Set<(agent?: AgentId) => void>()
  const keeper = {
    name: engine.name,
    async keep(to: AgentId, { entries, sealed }: Parcel): Promise<undefined> {
      // Each sealing of the same mails gives another envelope, so the id is made of the mails and
      // not of the envelope.
      await engine.keep(to, hexEncode(parcelIdOf(entries)), sealed).catch((error: unknown) => {
        throw hasReason(error, 'too_large') ? tooLargeForPath(error.message) : error
      })
    },
  }
  const search = new RecordSearch({
    book,
    clock,
    ask: (agent) => engine.findRecord(agent),
    found: (agent) => {
      for (const changed of watchers) changed(agent)
    },
  })
  return {
    of: () => ({
      open: engine.isOpen ? [keeper] : [],
      reason: engine.trouble?.message ?? `${engine.name} does not answer`,
    }),
    seekRecord: (agent) => search.look(agent),
    watch(changed) {
      watchers.add(changed)
      let { storeId } = engine
      const watching = engine.watch(() => {
        const hasLost = storeId !== engine.storeId
        storeId = engine.storeId
        changed(undefined, hasLost)
      })
      return {
        [Symbol.dispose]: () => {
          watchers.delete(changed)
          watching[Symbol.dispose]()
        },
      }
    },
  }
}
