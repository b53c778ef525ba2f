// The last revocation list of each issuer, stored in the home with the certificate that has signed it.
// What was revoked therefore stays revoked after a restart, even if the authority is off.
//
// A record is named by its digest and never rewritten. Processes that share a home, and restores, can
// only add records, and the verifier decides which list is the newest.

import { hash } from 'node:crypto'
import {
  type Clock,
  choreClock,
  describeError,
  type Logger,
  Mutex,
  type Store,
  type Timer,
} from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { CertificateVerifier, SignedCrl } from '@myelin/identity/x509'

export const storedListsFolder = 'revocation-lists/'

/** The pause after a failed write. */
const retryMs = 5000
/** A record begins with the length of the signer's certificate, followed by that and the list. */
const lengthBytes = 4

export interface StoredListsParts {
  readonly store: Store
  readonly verifier: CertificateVerifier
  readonly clock: Clock
  readonly logger: Logger
}

export class StoredLists implements AsyncDisposable {
  readonly #parts: StoredListsParts
  /** The records that this process has read or written, by their list in the verifier. */
  readonly #names = new Map<Uint8Array, string>()
  readonly #writeMutex = new Mutex()
  #watching: Disposable | undefined
  #retry: Timer | undefined

  private constructor(parts: StoredListsParts) {
    this.#parts = parts
  }

  /** Gives the stored lists to the verifier, and stores its later ones. Throws `NODE_HOME`. */
  static async open(parts: StoredListsParts): Promise<StoredLists> {
    const { store, verifier } = parts
    const lists = new StoredLists(parts)
    const names = new Set(await store.list(storedListsFolder))
    for (const name of names) {
      const record = await store.get(name)
      // Another process has replaced it in the meantime.
      if (record === undefined)
        for (const one of await store.list(storedListsFolder)) names.add(one)
      if (record === undefined || !isRecordName(name)) continue
      const signed = decodeStoredList(name, record)
      if (signed === undefined) {
        const message = `${name} in the home is damaged; restore it, or delete it and start the agent while its authority runs`
        throw new NodeError('NODE_HOME', message, { kind: 'usage' })
      }
      // One that cannot be verified in this mode, such as FIPS, stays for a later start.
      const list = verifier.restoreCrl(signed)
      if (list !== undefined) lists.#names.set(list, name)
    }
    lists.#watching = verifier.watchCrls(() => lists.#save())
    return lists
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#watching?.[Symbol.dispose]()
    this.#watching = undefined
    if (this.#retry !== undefined) this.#save()
    await this.#writeMutex.settled()
  }

  #save(): void {
    const { clock, logger } = this.#parts
    this.#retry?.cancel()
    this.#retry = undefined
    void this.#writeMutex.run(() =>
      this.#write().catch((error) => {
        logger.log('error', 'revocation-not-kept', { reason: describeError(error) })
        if (this.#watching) this.#retry ??= choreClock(clock).setTimer(retryMs, () => this.#save())
      }),
    )
  }

  /** A record is deleted only when its successor is durable. */
  async #write(): Promise<void> {
    const { store, verifier } = this.#parts
    const newest = verifier.signedCrls
    for (const signed of newest) {
      if (this.#names.has(signed.list)) continue
      const record = encodeStoredList(signed)
      const name = nameOf(record)
      await store.put(name, record)
      this.#names.set(signed.list, name)
    }
    const needed = new Set(newest.map(({ list }) => this.#names.get(list)))
    for (const [list, name] of this.#names) {
      if (needed.has(name)) continue
      await store.delete(name)
      this.#names.delete(list)
    }
  }
}

/** Undefined if the record is damaged. */
export function decodeStoredList(name: string, record: Uint8Array): SignedCrl | undefined {
  if (record.length < lengthBytes || name !== nameOf(record)) return undefined
  const end = lengthBytes + new DataView(record.buffer, record.byteOffset).getUint32(0)
  return { signer: record.subarray(lengthBytes, end), list: record.subarray(end) }
}

function encodeStoredList({ signer, list }: SignedCrl): Uint8Array {
  const length = Buffer.alloc(lengthBytes)
  length.writeUInt32BE(signer.length)
  return Buffer.concat([length, signer, list])
}

function nameOf(record: Uint8Array): string {
  return storedListsFolder + hash('sha256', record)
}

function isRecordName(name: string): boolean {
  return /\/[0-9a-f]{64}$/.test(name)
}
