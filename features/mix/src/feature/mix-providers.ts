// Mail through mixes for an agent that is away. Its relays keep it as they keep other mail, but they get it in a
// request without a sender, and wrapped (wrapped-mail.ts).
//
// request to the service `myelin-keep` = a parcel (parcel.ts of @myelin/fabric)
// answer = nothing if it is kept; otherwise the reason, as text

import { type Clock, hexEncode, type Random, RecentMap, utf8Decode, utf8Encode } from '@myelin/base'
import { parseRelayAddress, Refusal } from '@myelin/fabric'
import type { AgentId, PeerRecord } from '@myelin/identity'
import {
  anonymousSender,
  decodeParcel,
  encodeParcel,
  type MailKeeper,
  type MailRelay,
  type Parcel,
  tooLargeForPath,
  wrapMail,
} from '@myelin/mail'
import type { MixPaths } from './mix-paths.ts'
import type { MixRequests } from './mix-requests.ts'

const service = 'myelin-keep'
/** A relay may lose mail, so it gets it again after this time, unless the recipient has answered. */
const keptMs = 6 * 3_600_000
/** Mails of which it is remembered that a relay has them. */
const keptMax = 100_000

export interface MixProvidersParts {
  readonly clock: Clock
  readonly random: Random
  readonly paths: Pick<MixPaths, 'present'>
  readonly requests: Pick<MixRequests, 'deposit' | 'handleDeposits'>
  /** Undefined if this agent keeps no mail for others. */
  readonly relay: Pick<MailRelay, 'keep'> | undefined
  recordOf(agent: AgentId): PeerRecord | undefined
}

export class MixProviders {
  readonly #parts: MixProvidersParts
  /** By relay and mail, until when it is not given again. */
  readonly #kept = new RecentMap<string, number>(keptMax)

  constructor(parts: MixProvidersParts) {
    this.#parts = parts
    const { relay, requests } = parts
    if (relay !== undefined) requests.handleDeposits(service, (bytes) => keep(relay, bytes))
  }

  /** The relays in the record of an agent that are there and mix. None while the agent itself is there. */
  of(to: AgentId): readonly MailKeeper[] {
    const { paths, recordOf } = this.#parts
    const [present, record] = [paths.present(), recordOf(to)]
    if (record === undefined || present.includes(to)) return []
    const named = record.addresses.flatMap((text) => parseRelayAddress(text)?.relay ?? [])
    return [...new Set(named)]
      .filter((relay) => present.includes(relay))
      .map((relay) => ({
        name: `relay ${relay} behind the mixes`,
        keep: (_to, parcel, signal) => this.#give(relay, { record, parcel, signal }),
      }))
  }

  async #give(
    relay: AgentId,
    { record, parcel, signal }: { record: PeerRecord; parcel: Parcel; signal: AbortSignal },
  ): Promise<undefined> {
    const { clock, random, requests } = this.#parts
    const keys = parcel.entries.map(({ id }) => `${relay} ${hexEncode(id)}`)
    // The outbox repeats mail through mixes after minutes, and the relay cannot recognise it in a new envelope.
    if (keys.every((key) => (this.#kept.peek(key) ?? 0) > clock.monotonicMs())) return undefined
    const wrapped = await wrapMail(parcel.sealed, { clock, random, record })
    if (wrapped === undefined) throw new Error('the mail has expired, or its recipient has no key')
    const payload = encodeParcel(wrapped)
    const reason = await requests.deposit({ peer: relay, service, payload }, signal)
    if (utf8Decode(reason) === 'relay_mail_too_large')
      throw tooLargeForPath(`relay ${relay} does not take ${payload.length} bytes`)
    if (reason.length > 0) throw new Error(`a relay has refused the mail: ${utf8Decode(reason)}`)
    for (const key of keys) {
      this.#kept.delete(key)
      this.#kept.take(key, () => clock.monotonicMs() + keptMs)
    }
    return undefined
  }
}

async function keep(relay: Pick<MailRelay, 'keep'>, bytes: Uint8Array): Promise<Uint8Array> {
  const parcel = decodeParcel(bytes)
  if (!parcel.ok) return utf8Encode(parcel.fault)
  try {
    await relay.keep(anonymousSender(), parcel.value)
    return new Uint8Array(0)
  } catch (error) {
    if (error instanceof Refusal) return utf8Encode(error.message)
    throw error
  }
}
