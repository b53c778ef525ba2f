// Runs all detectors. They get each refusal in the security log, the first use of a message type by
// a peer, and once per second the amount that each peer has sent. Messages that are allowed cause
// no work. Pure: the time is passed in.

import { proxyOfUnknownCaller, RecentMap } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { usesRememberedMax, watchedMax, watchLearningMs } from '../limits.ts'
import { networkOf } from '../policy/network-list.ts'
import type { SecurityEvent } from '../security-log.ts'
import type { Alarm } from './alarm.ts'
import { DistinctCount } from './distinct-count.ts'
import { FirstSeen } from './first-seen.ts'
import { LeakyBucket } from './leaky-bucket.ts'
import { MovingAverage } from './moving-average.ts'
import { type RefusalRule, refusalRules } from './refusal-rules.ts'
import {
  addTrafficSample,
  newTrafficLevels,
  type TrafficLevels,
  type TrafficSample,
} from './traffic-watch.ts'

/** Options of `AnomalyWatch`. */
export interface AnomalyWatchOptions {
  /** Called for each alarm. */
  readonly alarm: (alarm: Alarm) => void
  /** Random bytes, so that an attacker cannot find values that count as one. */
  readonly secret: Uint8Array
}

/** If this many more networks than usual are refused in one minute, it is a distributed scan. */
const networksScoreMin = 5
const minuteMs = 60_000

/** Detects unusual behaviour and reports it. */
export class AnomalyWatch {
  readonly #options: AnomalyWatchOptions
  readonly #rules = new Map<string, RefusalRule[]>()
  readonly #buckets = new RecentMap<string, LeakyBucket>(watchedMax)
  readonly #traffic = new RecentMap<AgentId, TrafficLevels>(watchedMax)
  readonly #uses = new FirstSeen(usesRememberedMax)
  readonly #arrivals = new RecentMap<AgentId, number>(watchedMax)
  readonly #networks: DistinctCount
  readonly #networksUsual = new MovingAverage({
    alpha: 0.05,
    warmUp: 30,
    deviationMin: 0.5,
    learntMax: 3,
  })
  #minuteEndsMs: number | undefined

  constructor(options: AnomalyWatchOptions) {
    this.#options = options
    this.#networks = new DistinctCount(options.secret)
    for (const rule of refusalRules)
      for (const kind of rule.events)
        this.#rules.set(kind, [...(this.#rules.get(kind) ?? []), rule])
  }

  /** Call this for each refusal. */
  refused(event: SecurityEvent, nowMs: number): void {
    const network = networkIn(event.detail)
    for (const rule of this.#rules.get(event.kind) ?? []) {
      const subject = rule.by === 'agent' ? event.agent : network
      if (subject === undefined) continue
      const bucket = this.#buckets.take(`${rule.what} ${subject}`, () => new LeakyBucket(rule))
      const value = rule.by === 'agent' ? `${event.kind} ${event.detail}` : (event.agent ?? subject)
      if (!bucket.add(value, nowMs)) continue
      const { anomaly: kind, severity, capacity, what } = rule
      const agent = rule.by === 'agent' ? event.agent : undefined
      const where = agent === undefined ? ` (${subject})` : ''
      this.#options.alarm({
        kind,
        severity,
        agent,
        detail: `more than ${capacity} ${what}${where}`,
      })
    }
    if (network !== undefined) this.#networks.add(network)
  }

  /**
   * Call this when a peer does something allowed for the first time in this session or under new
   * rules.
   */
  used(agent: AgentId, what: string, nowMs: number): void {
    const sinceMs = this.#arrivals.take(agent, () => nowMs)
    if (!this.#uses.add(agent, what) || nowMs - sinceMs < watchLearningMs) return
    const detail = `${what}, which it has never done before`
    this.#options.alarm({ kind: 'capability-use', severity: 'low', agent, detail })
  }

  /** Call this with what a peer has sent in the last second. */
  sent(agent: AgentId, sample: TrafficSample): void {
    const anomaly = addTrafficSample(this.#traffic.take(agent, newTrafficLevels), sample)
    if (anomaly === undefined) return
    const { messages, bytes } = sample
    const what = anomaly === 'burst' ? 'far more than usual' : 'more than usual for minutes'
    const detail = `${what}: ${messages} messages, ${bytes} bytes a second`
    this.#options.alarm({ kind: 'traffic-volume', severity: 'medium', agent, detail })
  }

  /** Call this once per second. */
  tick(nowMs: number): void {
    this.#minuteEndsMs ??= nowMs + minuteMs
    if (nowMs < this.#minuteEndsMs) return
    this.#minuteEndsMs = nowMs + minuteMs
    const count = this.#networks.estimate
    this.#networks.clear()
    const score = this.#networksUsual.add(Math.log1p(count)) ?? 0
    if (score <= networksScoreMin || count < 10) return
    const detail = `connections from ${Math.round(count)} networks were refused within a minute`
    this.#options.alarm({
      kind: 'connection-pattern',
      severity: 'medium',
      agent: undefined,
      detail,
    })
  }
}

/** The details of events about connections end with the address. */
function networkIn(detail: string | undefined): string | undefined {
  const address = detail?.slice(detail.lastIndexOf(' ') + 1)
  return address !== undefined && (proxyOfUnknownCaller(address) ?? address).startsWith('/ip')
    ? networkOf(address)
    : undefined
}
