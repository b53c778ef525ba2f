// What an agent keeps between two visits of its page: keys, trust, addresses and mail.

import type { Logger, Random, Store } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import type { Fabric } from '@myelin/fabric'
import { type ProvidedAgentKeys, TrustStore } from '@myelin/identity'
import { type MailStore, MemoryMailStore, readMailsKeptMax } from '@myelin/mail'
import { BrowserError } from '../errors.ts'
import { openAgentKeys } from './agent-keys.ts'
import { type HomeDatabase, openDatabase } from './database.ts'
import { databaseStore } from './database-store.ts'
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

/** How long the tab that had the home before may take to end, in ms. */
const lockMsMax = 2000

/** Opens a home by its name. Without a name, nothing lasts longer than the page. */
export async function openHome(name: string | undefined, parts: HomeParts): Promise<Home> {
  if (name === undefined) return await homeOver(undefined, parts, () => {})
  const databaseName = `myelin ${name}`
  const release = await lockHome(name, databaseName)
  let database: HomeDatabase | undefined
  try {
    database = await openDatabase(databaseName)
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

/** Two tabs with one identity would take each other's mail. Returns what gives the home back. */
function lockHome(name: string, lock: string): Promise<() => void> {
  const { promise, resolve, reject } = Promise.withResolvers<() => void>()
  const signal = AbortSignal.timeout(lockMsMax)
  const held = navigator.locks.request(
    lock,
    { signal },
    () => new Promise<void>((release) => resolve(release)),
  )
  held.catch((cause) => {
    const message = `the home "${name}" is open in another tab; close that tab, or give this agent another home`
    reject(new BrowserError('BROWSER_HOME', message, { cause, kind: 'usage' }))
  })
  return promise
}
