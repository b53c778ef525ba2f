// The database of a home in IndexedDB. A browser keeps one for each origin and name. It may close the
// connection of an open page at any time, as Safari does in the background, and then it is opened again.

import { BrowserError } from '../errors.ts'
import { randomId } from '../random-id.ts'

const version = 1
/** The entry of `keys` that tells which tab may write. */
const holderEntry = 'holder'

/** The tables. `entries` has bytes by their path, and `keys` what only the browser can read. */
export const tables = ['entries', 'keys', 'mail'] as const
export type Table = (typeof tables)[number]

/** Opens the database, and creates it if there is none. Throws `BROWSER_HOME`. */
export async function openDatabase(name: string): Promise<HomeDatabase> {
  try {
    return new HomeDatabase(name, await connect(name, { mayCreate: true }))
  } catch (cause) {
    const message = `the browser does not open the database ${name}; allow this site to store data`
    throw new BrowserError('BROWSER_HOME', message, { cause })
  }
}

export class HomeDatabase {
  readonly #name: string
  #connection: IDBDatabase
  #opening: Promise<void> | undefined
  #isClosed = false
  #claim: { readonly mark: unknown; deposed(): void } | undefined

  constructor(name: string, connection: IDBDatabase) {
    this.#name = name
    this.#connection = connection
  }

  /** Begins a transaction. Call it within `attempt`. */
  transaction(names: Table | readonly Table[], mode: IDBTransactionMode): IDBTransaction {
    const claim = mode === 'readwrite' ? this.#claim : undefined
    const scope = [names, claim ? 'keys' : []].flat()
    const transaction = this.#connection.transaction(scope, mode, { durability: 'strict' })
    if (claim === undefined) return transaction
    const request = transaction.objectStore('keys').get(holderEntry)
    request.onsuccess = () => {
      if (request.result === claim.mark) return
      claim.deposed()
      transaction.abort()
    }
    return transaction
  }

  /** Makes the writes of all earlier claimants fail. On a full disk, where no tab can write, it only reads. */
  async claim(deposed: () => void): Promise<void> {
    const own = randomId()
    const mark = await change(this, 'keys', (table) => table.put(own, holderEntry)).then(
      () => own,
      () => read<unknown>(this, 'keys', (table) => table.get(holderEntry)),
    )
    this.#claim = { mark, deposed }
  }

  /**
   * Runs work that is one transaction, and once more on a new connection if the browser has closed
   * this one. Rejects with `BROWSER_HOME`.
   */
  async attempt<Value>(work: () => Promise<Value>): Promise<Value> {
    const connection = this.#connection
    try {
      try {
        return await work()
      } catch (error) {
        if (this.#isClosed || !isLost(connection, error)) throw error
        if (connection === this.#connection) this.#opening ??= this.#reopen()
        await this.#opening
        return await work()
      }
    } catch (cause) {
      const message = `the browser cannot use the database ${this.#name}; free some space, and load the page again`
      throw new BrowserError('BROWSER_HOME', message, { cause, kind: 'recoverable' })
    }
  }

  close(): void {
    this.#isClosed = true
    this.#connection.close()
  }

  /** If the user has cleared the data of the site, the keys are gone, and no empty home takes their place. */
  async #reopen(): Promise<void> {
    try {
      this.#connection.close()
      this.#connection = await connect(this.#name, { mayCreate: false })
      if (this.#isClosed) this.#connection.close()
    } finally {
      this.#opening = undefined
    }
  }
}

/** Resolves to the result of one request. */
export function resultOf<Value>(request: IDBRequest<Value>): Promise<Value> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })
}

/** Resolves when the changes of `apply` survive the end of the browser. If it fails, none of them is made. */
export function commit(transaction: IDBTransaction, apply: () => unknown): Promise<void> {
  return new Promise((resolve, reject) => {
    transaction.oncomplete = () => resolve()
    transaction.onabort = () => reject(transaction.error)
    const fail = (error: unknown) => {
      reject(error)
      try {
        transaction.abort()
      } catch {
        // It is over already.
      }
    }
    try {
      Promise.resolve(apply()).catch(fail)
    } catch (error) {
      fail(error)
    }
  })
}

/** Changes a table. Resolves when the change survives the end of the browser. */
export function change(
  database: HomeDatabase,
  table: Table,
  apply: (store: IDBObjectStore) => void,
): Promise<void> {
  return database.attempt(() => {
    const transaction = database.transaction(table, 'readwrite')
    return commit(transaction, () => apply(transaction.objectStore(table)))
  })
}

/** Reads from a table. */
export function read<Value>(
  database: HomeDatabase,
  table: Table,
  ask: (store: IDBObjectStore) => IDBRequest<Value>,
): Promise<Value> {
  return database.attempt(() =>
    resultOf(ask(database.transaction(table, 'readonly').objectStore(table))),
  )
}

async function connect(name: string, { mayCreate }: { mayCreate: boolean }): Promise<IDBDatabase> {
  const request = indexedDB.open(name, version)
  request.onupgradeneeded = () => {
    if (!mayCreate) request.transaction?.abort()
    else for (const table of tables) request.result.createObjectStore(table)
  }
  return await resultOf(request)
}

/** A closed connection begins no transaction. Safari reports a lost one as an unknown error. */
function isLost(connection: IDBDatabase, error: unknown): boolean {
  try {
    connection.transaction('keys')
    return (error as Error | null)?.name === 'UnknownError'
  } catch {
    return true
  }
}
