// Remembers the ML-DSA key of each admitted agent that has shown a hybrid record (docs/guides/access/key-storage.md).
// An agent id names only the Ed25519 key, so without this, a forger who has broken that key would
// simply leave the second signature out.

import { describeError, emptyBytes, equalBytes, type Logger, Mutex, type Store } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { PeerRecord } from '@myelin/identity'

export const hybridPinsFolder = 'peer-hybrid-keys/'
/** Further agents are not remembered. Forgetting others instead would let a crowd remove a pin. */
const pinsMax = 100_000

export class HybridPins {
  readonly #store: Store
  readonly #logger: Logger
  /** The SHA-256 of the key, by agent id. */
  readonly #pins = new Map<string, Uint8Array>()
  readonly #writeMutex = new Mutex()

  private constructor(store: Store, logger: Logger) {
    this.#store = store
    this.#logger = logger
  }

  static async open(store: Store, logger: Logger): Promise<HybridPins> {
    const pins = new HybridPins(store, logger)
    for (const name of await store.list(hybridPinsFolder))
      pins.#pins.set(name.slice(hybridPinsFolder.length), (await store.get(name)) ?? emptyBytes)
    return pins
  }

  /** False if the agent is known by a key that has not signed this record. */
  accepts({ agent, hybridKey }: PeerRecord): boolean {
    const pin = this.#pins.get(agent)
    return pin === undefined || (hybridKey !== undefined && equalBytes(pin, sha256(hybridKey)))
  }

  /** Call this with the record of an admitted peer. The first key of an agent stays. */
  remember({ agent, hybridKey }: PeerRecord): void {
    if (hybridKey === undefined || this.#pins.has(agent) || this.#pins.size >= pinsMax) return
    const pin = sha256(hybridKey)
    this.#pins.set(agent, pin)
    this.#writeMutex
      .run(() => this.#store.put(hybridPinsFolder + agent, pin))
      .catch((error) => {
        this.#logger.log('warn', 'peer-hybrid-key-not-kept', { reason: describeError(error) })
      })
  }

  /** Resolves when everything is on disk. */
  settled(): Promise<void> {
    return this.#writeMutex.settled()
  }
}
