// Chooses among members when any of them will do. A choice counts from the call of `ask` on, so call
// that in the same turn as `order`: otherwise calls that are made at once all see the same counts. Pure.

import { hexEncode, type Random, RecentMap, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Balance } from './balances.ts'
import { someOf } from './choice.ts'
import { presenceTopicsMax } from './membership/limits.ts'
import type { Member } from './membership/ports.ts'

/** What a request is about. */
export interface TurnSubject {
  /** Each topic has its own turns, so that requests on one do not disturb those of another. */
  readonly topic?: string | undefined
  /** For `consistent-hash`. */
  readonly key?: string | undefined
}

interface Asked {
  /** The number of requests at the time of its last one, by topic. */
  readonly turns: RecentMap<string, { last: number }>
  open: number
}

/** Distributes requests among members. */
export class Turns {
  readonly #asked = new Map<AgentId, Asked>()
  readonly #random: Random
  #count = 0

  constructor(random: Random) {
    this.#random = random
  }

  /**
   * Returns the members in the order in which they should be tried. A new member comes first and
   * gets one additional request. Ties are broken at random, so that callers which know nothing of
   * each other do not all begin with the same member.
   */
  order(members: readonly Member[], balance: Balance, subject: TurnSubject = {}): Member[] {
    const { topic = '', key = '' } = subject
    if (balance === 'consistent-hash') return byKey(members, key)
    const open = ({ agent }: Member) => this.#asked.get(agent)?.open ?? 0
    const last = ({ agent }: Member) => this.#asked.get(agent)?.turns.peek(topic)?.last ?? 0
    const byLoad = (a: Member, b: Member) => open(a) - open(b)
    const byTurn = (a: Member, b: Member) => last(a) - last(b)
    const shuffled = someOf(members, members.length, this.#random)
    if (balance === 'nearest') return shuffled.sort((a, b) => byLoad(a, b) || wayOf(a) - wayOf(b))
    if (balance === 'two-choices')
      return [...shuffled.slice(0, 2).sort(byLoad), ...shuffled.slice(2)]
    return shuffled.sort(balance === 'in-turn' ? byTurn : (a, b) => byLoad(a, b) || byTurn(a, b))
  }

  /** Call this when a member is chosen, and dispose the result after its answer. */
  ask(agent: AgentId, { topic = '' }: TurnSubject = {}): Disposable {
    this.#count += 1
    const asked = this.#asked.get(agent) ?? { turns: new RecentMap(presenceTopicsMax), open: 0 }
    asked.turns.take(topic, () => ({ last: 0 })).last = this.#count
    asked.open += 1
    this.#asked.set(agent, asked)
    return {
      [Symbol.dispose]: () => {
        asked.open -= 1
      },
    }
  }

  /** Call this when the agent is not a member any more. */
  forget(agent: AgentId): void {
    this.#asked.delete(agent)
  }
}

/** In whole ms. Smaller differences are noise, which would send all callers of a machine to one member. */
function wayOf({ roundTripMs = Number.MAX_SAFE_INTEGER }: Member): number {
  return Math.floor(roundTripMs)
}

/**
 * Rendezvous hashing: the rank of a member depends only on the key and on its id. So all callers
 * agree, and a member that joins or leaves changes only the keys that it wins.
 */
function byKey(members: readonly Member[], key: string): Member[] {
  const digest = hexEncode(sha256(utf8Encode(key)))
  const rankOf = ({ agent }: Member) =>
    hexEncode(sha256(utf8Encode(`myelin anycast\0${digest}${agent}`)))
  return members
    .map((member) => ({ member, rank: rankOf(member) }))
    .sort((a, b) => (a.rank < b.rank ? 1 : -1))
    .map(({ member }) => member)
}
