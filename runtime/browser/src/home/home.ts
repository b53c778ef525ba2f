// What an agent keeps between two visits of its page: keys, trust, addresses and mail.

import type { Logger, Random, Store } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import type { Fabric } from '@myelin/fabric'
import { type ProvidedAgentKeys, TrustStore } from '@myelin/identity'
import { type MailStore, MemoryMailStore, readMailsKeptMax } from '@myelin/mail'
import { openAgentKeys } from './agent-keys.ts'
import { type HomeDatabase, openDatabase } from './database.ts'
import { databaseStore } from './database-store.ts'
import { lockHome } from './locks.ts'
import { openMailJournal } from './mail-journal.ts'
import type { Records } from './records.ts'

export interface Home {
  readonly keys: ProvidedAgentKeys
  readonly store: Store
  readonly trust: TrustStore
  readonly mailStore: MailStore
  /** Narrower limits than those of the mailbox, for a home that is small. */
  readonly mailOptions?: { readonly inboxBytesMax: number; readonly outboxBytesMax: number }
  /** Gives the home the mailbox over its store, once that is open. */
  attend?(mailbox: Fabric['mailbox']): void
  /** Where features keep their state: a page has the first, and an app the second. */
  readonly database?: HomeDatabase | undefined
  readonly records?: Records | undefined
  close(): Promise<void>
}

export interface HomeParts {
  readonly random: Random
  readonly logger: Logger
}

/** Opens a home that no other tab may have. Without a name, nothing lasts longer than the page. */
export async function openHome(name: string | undefined, parts: HomeParts): Promise<Home> {
  if (name === undefined) return await homeOver(undefined, parts, () => {})
  return await openStoredHome(name, parts, { release: await lockHome(name, 'exclusive') })
}

/** Opens a home for the tab that holds it. Once another tab has opened it, writes fail and call `deposed`. */
export function openSharedHome(name: string, parts: HomeParts, deposed: () => void): Promise<Home> {
  return openStoredHome(name, parts, { release: () => {}, deposed })
}

async function openStoredHome(
  name: string,
  parts: HomeParts,
  { release, deposed }: { release(): void; deposed?(): void },
): Promise<Home> {
  let database: HomeDatabase | undefined
  try {
    database = await openDatabase(`myelin ${name}`)
    if (deposed !== undefined) await database.claim(deposed)
    return await homeOver(database, parts, release)
  } catch (error) {
    database?.close()
    release()
    throw error
  }
}

async function homeOver(
  database: HomeDatabase | undefined,
  { random, logger }: HomeParts,
  release: () => void,
): Promise<Home> {
  const keys = await openAgentKeys(database, random)
  const store = database === undefined ? memoryStore() : databaseStore(database)
  const trust = await TrustStore.open(store, systemClock)
  const journal = database && (await openMailJournal(database, random, logger))
  const mailStore = new MemoryMailStore(random, readMailsKeptMax, journal)
  return {
    keys,
    store,
    trust,
    mailStore,
    database,
    close: async () => {
      try {
        await mailStore.close()
      } finally {
        keys[Symbol.dispose]()
        database?.close()
        release()
      }
    },
  }
}
