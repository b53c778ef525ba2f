// Kademlia's iterative lookup: ask the nearest known members for nearer ones, until the nearest
// have all answered. A member that is slow to answer makes room for the next, but still counts.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Presence } from '../membership/presence.ts'
import { distance } from './keys.ts'
import { requestsOfLookupMax } from './limits.ts'
import { positionOfMember } from './routing-table.ts'

export interface LookupParts {
  readonly clock: Clock
  readonly position: number
  /** How many of the nearest members have to answer, and how many are asked at once. */
  readonly width: number
  readonly parallel: number
  readonly slowMs: number
  /** `answered` gets the contacts that the member names, or undefined if it has failed. */
  ask(member: Presence, answered: (contacts: readonly Presence[] | undefined) => void): void
  /** Whether the lookup has what it needs, wherever it stands. */
  isEnough(): boolean
  /** Whether it may end although so many nearer members may still answer. */
  mayPassOver(slow: number): boolean
  done(): void
}

interface Candidate {
  readonly member: Presence
  readonly far: number
  state: 'new' | 'asked' | 'slow' | 'answered' | 'failed'
  timer?: Timer
}

export function lookUp(start: readonly Presence[], parts: LookupParts): void {
  const { clock, position, width, parallel } = parts
  const known = new Set<AgentId>()
  const candidates: Candidate[] = []
  let [asked, isDone] = [0, false]
  const inState = (...states: Candidate['state'][]) =>
    candidates.filter(({ state }) => states.includes(state))
  const add = (members: readonly Presence[]) => {
    for (const member of members) {
      if (known.has(member.agent)) continue
      known.add(member.agent)
      candidates.push({ member, far: distance(positionOfMember(member), position), state: 'new' })
    }
    candidates.sort((one, other) => one.far - other.far)
  }
  const ask = (candidate: Candidate) => {
    asked += 1
    candidate.state = 'asked'
    candidate.timer = clock.setTimer(parts.slowMs, () => {
      candidate.state = 'slow'
      step()
    })
    parts.ask(candidate.member, (contacts) => {
      candidate.timer?.cancel()
      candidate.state = contacts === undefined ? 'failed' : 'answered'
      add(contacts ?? [])
      step()
    })
  }
  const finish = () => {
    isDone = true
    for (const { timer } of candidates) timer?.cancel()
    parts.done()
  }
  const isSettled = (front: readonly Candidate[]) => {
    if (front.some(({ state }) => state !== 'answered')) return false
    const limit = front[width - 1]?.far ?? Number.POSITIVE_INFINITY
    const slow = inState('slow').filter(({ far }) => far < limit).length
    return slow === 0 || (front.length > 0 && parts.mayPassOver(slow))
  }
  const step = (): void => {
    if (isDone) return
    const open = asked < requestsOfLookupMax ? (['new'] as const) : []
    const front = inState(...open, 'asked', 'answered').slice(0, width)
    const next = front.find(({ state }) => state === 'new')
    if (parts.isEnough() || isSettled(front)) finish()
    else if (next !== undefined && inState('asked').length < parallel) {
      ask(next)
      step()
    }
  }
  add(start)
  step()
}
