// The record that an agent shows of itself. It is signed again when the agent's addresses have
// changed, or when half of its validity is over. A key in memory signs at once. A key in a provider
// and a hybrid key take longer, and the last valid record is shown in the meantime.
//
// The record of an onion service depends only on its keys and on the date, so it does not tell when its host started.

import { type Clock, describeError, type Logger } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import {
  AgentKeys,
  createPeerRecord,
  type MailKeys,
  type PeerRecord,
  type ProvidedAgentKeys,
  type SigningKey,
  signPeerRecord,
} from '@myelin/identity'
import { splitPeer } from '@myelin/transport'

export interface OwnRecordParts {
  readonly keys: AgentKeys | ProvidedAgentKeys
  /** Signs the record, too. */
  readonly hybridKey?: SigningKey | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly name: string
  addresses(): readonly string[]
  /** Undefined for an agent that cannot receive encrypted mail. */
  readonly mailKeys?: MailKeys | undefined
  /** True for the agent of an onion service. */
  readonly isHidden?: boolean
  /** The agent's pass in a mesh, with the end of its validity. */
  readonly pass?: ((expiresMs: number) => Uint8Array) | undefined
  /** What signs the pass. The record is signed again when that is another object. */
  readonly passKey?: (() => object) | undefined
}

/** After a provider has failed, it is not asked again for this long. */
const retryMs = 10_000
/** How often the agent checks whether a new mail key is due, in ms. */
const mailKeysLookMs = 3_600_000
/** A pass is valid for longer than the record that shows it. The record is renewed at half of its validity, in ms. */
const passLifetimeMs = 31 * 24 * 3_600_000
/** Number of addresses in a record, beginning with the first. */
const addressesMax = 16
const dayMs = 86_400_000

export class OwnRecord {
  readonly #parts: OwnRecordParts
  #current: PeerRecord | undefined
  #signing: Promise<void> | undefined
  #passKey: object | undefined
  #mailKeysLookedAtMs = Number.NEGATIVE_INFINITY
  #failure: { readonly error: unknown; readonly retryAtMs: number } | undefined

  constructor(parts: OwnRecordParts) {
    // No relay or mix carries mail to an onion service, and the weeks of a mail key begin with a start of the host.
    this.#parts = parts.isHidden ? { ...parts, mailKeys: undefined } : parts
  }

  /**
   * Never waits. Throws `NODE_HOME` before the first record of a key in a provider has been signed;
   * see `settled`.
   */
  current(): PeerRecord {
    this.#refresh()
    if (this.#current !== undefined) return this.#current
    throw new NodeError('NODE_HOME', 'the record of this agent is not signed yet', {
      cause: this.#failure?.error,
      kind: 'recoverable',
    })
  }

  /** Resolves when the record is current, or when its key cannot sign and an older record stays in use. */
  async settled(): Promise<void> {
    this.#refresh()
    while (this.#signing !== undefined) {
      await this.#signing
      this.#refresh()
    }
    if (this.#current === undefined) throw this.#failure?.error
  }

  #refresh(): void {
    const { keys, hybridKey, clock, name, isHidden } = this.#parts
    const nowMs = isHidden ? Math.floor(clock.wallMs() / dayMs) * dayMs : clock.wallMs()
    const addresses = this.#parts
      .addresses()
      .slice(0, addressesMax)
      .map((address) => splitPeer(address).address)
    this.#renewMailKeys(nowMs)
    const mailKeys = this.#parts.mailKeys === undefined ? [] : [this.#parts.mailKeys.current]
    const passKey = this.#parts.passKey?.()
    const isSame =
      passKey === this.#passKey &&
      this.#current?.keys[0]?.publicKey === mailKeys[0]?.publicKey &&
      (!isHidden || this.#current?.issuedMs === nowMs)
    if (this.#signing !== undefined || (isSame && isFresh(this.#current, nowMs, addresses))) return
    if (clock.monotonicMs() < (this.#failure?.retryAtMs ?? Number.NEGATIVE_INFINITY)) return
    const { publicKey: staticKey } = keys.staticKey
    // The end of the day is above the exact times in the records of earlier versions.
    const sequence = isHidden ? nowMs + dayMs : Math.floor(nowMs)
    const pass = this.#parts.pass?.(nowMs + passLifetimeMs)
    const fields = { sequence, nowMs, staticKey, name, addresses, keys: mailKeys, pass }
    if (keys instanceof AgentKeys && hybridKey === undefined) {
      this.#current = createPeerRecord(keys, fields)
      this.#passKey = passKey
    } else this.#signing = this.#sign(signPeerRecord(keys, fields, hybridKey), passKey)
  }

  /** The new key is on disk before a record names it. */
  #renewMailKeys(nowMs: number): void {
    const { mailKeys, logger } = this.#parts
    if (mailKeys === undefined || nowMs < this.#mailKeysLookedAtMs + mailKeysLookMs) return
    this.#mailKeysLookedAtMs = nowMs
    mailKeys.renew(nowMs).catch((error) => {
      logger.log('warn', 'mail-key-renewal-failed', { reason: describeError(error) })
    })
  }

  async #sign(record: Promise<PeerRecord>, passKey: object | undefined): Promise<void> {
    const { clock, logger } = this.#parts
    try {
      this.#current = await record
      this.#passKey = passKey
      this.#failure = undefined
    } catch (error) {
      this.#failure = { error, retryAtMs: clock.monotonicMs() + retryMs }
      logger.log('warn', 'record-signing-failed', { reason: describeError(error) })
    } finally {
      this.#signing = undefined
    }
  }
}

function isFresh(
  record: PeerRecord | undefined,
  nowMs: number,
  addresses: readonly string[],
): boolean {
  if (record === undefined) return false
  const isYoung = nowMs >= record.issuedMs && nowMs < (record.issuedMs + record.expiresMs) / 2
  return isYoung && record.addresses.join() === addresses.join()
}
