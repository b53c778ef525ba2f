// Creates the streams of mail, clusters and jobs, and warns of those with too few replicas. A client
// cannot count the servers behind an address, so it asks for three replicas and lets refusals lower
// the request. A stream that exists keeps its settings, unless it still lacks its third replica.

import { type Clock, sleep } from '@myelin/base'
import type { StoreAddress } from '../key-values/store-address.ts'
import { faultOf, hasCode, type JetStreamFault, nanosIn, natsCodes } from './faults.ts'
import type { Outgoing } from './inbox.ts'
import { accountInfoSubject, streamSubject } from './jetstream-api.ts'

const replicasWanted = 3
/** The metadata of a stream that got two replicas for want of a third server. */
const wantedKey = 'myelin.replicas.wanted'
/** How often the third replica is asked for, in ms. */
const raiseMs = 10_000
/** Where sizes are required, a stream gets this part of the account, so that all seven fit. */
const accountShare = 1 / 8
/** The size for an account without a limit, at which all fit in 1 GiB, and the least size. */
const [defaultBytes, bytesMin] = [140 * 2 ** 20, 2 ** 20]
/** The first and the last pause for a stream that is still being created, in ms. */
const [pauseMsMin, pauseMsMax] = [10, 1280]
const codes = {
  noPeers: 10005,
  noResources: 10023,
  notClustered: 10074,
  sizeRequired: 10113,
  noTier: 10120,
} as const

export interface NatsWarning {
  readonly says: string
  readonly mend: string
}

/** The settings of a stream, by their names in the API of JetStream. */
export interface StreamTerms {
  readonly name: string
  readonly duplicate_window?: number
  readonly [setting: string]: unknown
}

interface StreamConfig extends StreamTerms {
  readonly storage: string
  readonly num_replicas: number
  readonly max_bytes?: number | undefined
  readonly metadata?: Readonly<Record<string, string>> | undefined
}

export interface StreamInfo {
  readonly created: string
  readonly config: StreamConfig
  readonly state?: { readonly last_seq: number }
  readonly cluster?: { readonly name?: string; readonly leader?: string }
}

interface Account {
  readonly limits?: { readonly max_storage: number; readonly storage_max_stream_bytes: number }
  readonly tiers?: Readonly<Record<string, Account>>
}

interface JetStream {
  readonly replicatesSafely: boolean
  call<Answer>(request: Outgoing): Promise<Answer>
}

export class StreamSetup {
  readonly #address: StoreAddress
  readonly #clock: Clock
  /** The replicas of each stream that has too few. */
  readonly #lacking = new Map<string, number>()
  readonly #raisedMs = new Map<string, number>()
  #replicatesSafely = true

  constructor(address: StoreAddress, clock: Clock) {
    this.#address = address
    this.#clock = clock
  }

  get warnings(): readonly NatsWarning[] {
    const wanted = this.#address.replicas ?? replicasWanted
    const first = this.#replicatesSafely
      ? `with ${wanted} servers up`
      : 'upgrade the servers to 2.10.29 or later'
    const groups = Map.groupBy([...this.#lacking.keys()].sort(), (name) => this.#lacking.get(name))
    return Array.from(groups, ([count, names]) => {
      const [kept, risk] =
        count === 1 ? ['one replica', 'loses the data'] : ['two replicas', 'stops the work']
      const commands = names.map((name) => `nats stream edit ${name} --replicas ${wanted} -f`)
      return {
        says: `the cluster of NATS keeps only ${kept} of ${names.join(', ')}, so the loss of one server ${risk}`,
        mend: `${first}${this.#replicatesSafely ? ',' : ', and'} run: ${commands.join(' && ')}`,
      }
    })
  }

  /** `question` is the body of the request for the information. */
  async ensure<Info extends StreamInfo>(
    jetStream: JetStream,
    terms: StreamTerms,
    question: object = {},
  ): Promise<Info> {
    const { name } = terms
    const look = (): Promise<Info> =>
      jetStream.call({ subject: streamSubject('INFO', name), body: question })
    let info = await look().catch((error: unknown) => {
      if (!hasCode(error, natsCodes.streamMissing)) throw error
      // Of two agents that make it at once, the server may refuse one.
      return this.#create<Info>(jetStream, terms).catch((refusal: unknown) =>
        look().catch(() => Promise.reject(refusal)),
      )
    })
    for (let pauseMs = pauseMsMin; lacksStore(info) && pauseMs <= pauseMsMax; pauseMs *= 2) {
      await sleep(this.#clock, pauseMs)
      info = await look()
    }
    const count = info.config.num_replicas
    const enough = Math.min(this.#address.replicas ?? replicasWanted, replicasWanted)
    this.#replicatesSafely = jetStream.replicatesSafely
    // A leaf node that is alone gives its own name as that of a cluster.
    const isClustered = info.cluster?.name && info.cluster.name !== info.cluster.leader
    if (isClustered && count < enough) {
      this.#lacking.set(name, count)
      this.#raise(jetStream, info.config).catch(() => {})
    } else this.#lacking.delete(name)
    return info
  }

  async #create<Info>(jetStream: JetStream, terms: StreamTerms): Promise<Info> {
    const { replicas = jetStream.replicatesSafely ? replicasWanted : 1, bytesMax } = this.#address
    let body: StreamConfig = {
      ...terms,
      storage: 'file',
      num_replicas: replicas,
      max_bytes: bytesMax,
    }
    for (;;)
      try {
        return await jetStream.call({ subject: streamSubject('CREATE', terms.name), body })
      } catch (error) {
        const fault = faultOf(error)
        const lowered = fault && (await this.#lower(jetStream, body, fault))
        if (lowered === undefined) throw error
        body = lowered
      }
  }

  /** Returns a smaller request that avoids the refusal. What the address says is never lowered. */
  async #lower(
    jetStream: JetStream,
    config: StreamConfig,
    { code, message }: JetStreamFault,
  ): Promise<StreamConfig | undefined> {
    const { num_replicas: count, max_bytes: bytes = 0, duplicate_window: window = 0 } = config
    if (/duplicates window .* server limit/.test(message) && nanosIn(message) < window)
      return { ...config, duplicate_window: nanosIn(message) }
    if (code === codes.sizeRequired && bytes === 0)
      return { ...config, max_bytes: await shareOf(jetStream, count) }
    if (
      /insufficient storage/.test(message) &&
      this.#address.bytesMax === undefined &&
      bytes > bytesMin
    )
      return { ...config, max_bytes: Math.max(bytesMin, Math.floor(bytes * accountShare)) }
    if (this.#address.replicas !== undefined || count === 1) return undefined
    const single = { ...config, num_replicas: 1, metadata: undefined }
    if (code === codes.notClustered || code === codes.noTier) return single
    if (code !== codes.noPeers && code !== codes.noResources) return undefined
    if (count === replicasWanted)
      return { ...config, num_replicas: 2, metadata: { [wantedKey]: `${replicasWanted}` } }
    // A cluster that has a leader has two servers, so the second one is about to be seen.
    return /offline/.test(message) ? undefined : single
  }

  async #raise(jetStream: JetStream, config: StreamConfig): Promise<void> {
    const { name, metadata: { [wantedKey]: wanted, ...metadata } = {} } = config
    const nowMs = this.#clock.monotonicMs()
    const isDue = nowMs - (this.#raisedMs.get(name) ?? Number.NEGATIVE_INFINITY) >= raiseMs
    if (wanted === undefined || config.num_replicas !== 2 || !isDue) return
    this.#raisedMs.set(name, nowMs)
    const body = { ...config, num_replicas: replicasWanted, metadata }
    await jetStream.call({ subject: streamSubject('UPDATE', name), body })
    this.#lacking.delete(name)
  }
}

/**
 * NATS 2.9.10 lists a stream that another client is creating before it has a store, and crashes if it is read then.
 * Until it has one, its time of creation is the zero time of Go.
 */
function lacksStore({ created, state }: StreamInfo): boolean {
  return created === '0001-01-01T00:00:00Z' && state?.last_seq === 0
}

async function shareOf(jetStream: JetStream, replicas: number): Promise<number> {
  const account = await jetStream.call<Account>({
    subject: accountInfoSubject,
    body: new Uint8Array(),
  })
  const tier = account.tiers?.[`R${replicas}`]
  const { max_storage: total = 0, storage_max_stream_bytes: each = 0 } =
    (tier ?? account).limits ?? {}
  // The limit of a tier counts each byte once, and that of an account once for each replica.
  const share = total > 0 ? Math.ceil((total * accountShare) / (tier ? 1 : replicas)) : defaultBytes
  return each > 0 ? Math.min(share, each) : share
}
