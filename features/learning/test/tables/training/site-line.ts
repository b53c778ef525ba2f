// The line between a coordinator and its sites, in virtual time.

import type { Agent } from '@myelin/fabric'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import type { Coordination } from '@myelin/wire'
import {
  actions,
  encodeJson,
  type Presence,
  protocolVersion,
} from '../../../src/tables/training/protocol.ts'
import type { RosterParts } from '../../../src/tables/training/site-roster.ts'

export type Answer = (site: string, message: Coordination) => Uint8Array | Promise<Uint8Array>

/** The letters of `names` are the sites. Each reports every second while it is in `present`. */
export function siteLine(names: string, answer: Answer) {
  const [clock, notes] = [new VirtualClock(0), [] as string[]]
  const present = new Map<string, Partial<Presence>>(Array.from(names, (name) => [name, {}]))
  let hear: ((message: object) => void) | undefined
  const agent = {
    peers: () => [],
    handle(_type: string, handler: typeof hear) {
      hear = handler
      return new DisposableStack()
    },
    request: (
      site: string,
      _type: string,
      message: Coordination,
      { signal }: { signal?: AbortSignal },
    ) =>
      new Promise((resolve, reject) => {
        signal?.addEventListener('abort', () => reject(signal.reason))
        Promise.resolve(answer(site, message)).then(
          (body) => resolve({ payload: { body } }),
          reject,
        )
      }),
  } as unknown as Agent
  const report = (from: string, more = present.get(from)) => {
    const usual = {
      version: protocolVersion,
      name: from,
      columns: ['x', 'y'],
      run: '',
      pulse: clock.monotonicMs(),
    }
    hear?.({ from, payload: { action: actions.here, body: encodeJson({ ...usual, ...more }) } })
  }
  /** Lets time pass until the work has ended. */
  const run = async <Value>(work: Promise<Value>): Promise<Value> => {
    const ended = Promise.allSettled([work])
    for (let seconds = 0; seconds < 600; seconds += 1) {
      await Promise.allSettled(present.keys().map(async (site) => report(site)))
      await clock.advance(1000)
      if (await Promise.race([ended, undefined])) return await work
    }
    throw new Error('the work has no end')
  }
  const { signal } = new AbortController()
  const parts: Omit<RosterParts, 'wanted' | 'isPrivate' | 'isRobust'> = {
    agent,
    clock,
    signal,
    random: new SeededRandom('sites'),
    patienceMs: 10_000,
    onNote: (note: string) => notes.push(note),
    tell() {},
  }
  return { parts, clock, notes, present, report, run }
}
