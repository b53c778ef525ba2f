// Runs one training between real agents in simulated time. One worker runs the real protocol, but
// changes some of its messages and answers, and sends earlier ones again.

import { describeError, MyelinError, silentLogger } from '@myelin/base'
import { LearningError } from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { type SeededRandom, Simulation } from '@myelin/testkit'
import type { LastingSession } from '../../../../packages/session/src/lasting-session.ts'
import { bugs, findingLogger } from '../finding-logger.ts'
import type { Actor } from '../scene.ts'
import { Signatures } from '../signatures.ts'
import { Twister } from '../twister.ts'
import { tapSessions } from '../wiretap.ts'
import type { Cast, Party, TrainingKind } from './kinds.ts'

export interface TrainingParts {
  readonly seed: string
  find(finding: string): void
  /** Called for each lie. */
  lying(): void
}

const trainingMsMax = 2 * 3_600_000
/** A run of one of these is NaN, or nearly the largest or lowest number, in floats of any width. */
const floatBytes = [0xff, 0x7f, 0xfe, 0x5f]

/** Resolves with false if the liar has ended the training. */
export async function trainWithLiar(kind: TrainingKind, parts: TrainingParts): Promise<boolean> {
  const { seed, find, lying } = parts
  const simulation = new Simulation({ seed, link: { delayMs: 5, jitterMs: 5 } })
  const choices = simulation.random('lies')
  const stop = new AbortController()
  const parties: Party[] = []
  using taps = new DisposableStack()
  const signatures = taps.use(new Signatures())
  const twister = new Twister(choices, signatures)
  const play = async (): Promise<void> => {
    for (const name of ['agent', 'liar', 'ann', 'ben', 'cat']) {
      const { ports } = simulation.host(name)
      const logger = name === 'liar' ? silentLogger : findingLogger(name, find)
      const listen = [`/memory/${name}.1`]
      const agent = await createAgent({
        ...ports,
        name,
        logger,
        listen,
        response: { isWatching: false },
      })
      if (parties[0] !== undefined)
        await agent.join(await parties[0].agent.invite({ roles: ['member'] }), {
          roles: ['member'],
        })
      parties.push({ agent, clock: ports.clock, random: ports.random, logger, signal: stop.signal })
      twister.ids.push(agent.id)
      twister.words.push(name)
    }
    const [chief, ...workers] = parties as [Party, Party]
    const [liar] = workers
    signatures.add(liar.agent.id)
    const isOnWire = !kind.falsifies || choices.chance(0.5)
    const lies = lieChooser(choices, lying)
    const falsify: Cast['falsify'] = (numbers, of = liar) => {
      if (isOnWire || of !== liar || !lies()) return numbers
      const at = choices.between(0, numbers.length - 1)
      const value = choices.chance(0.4) ? choices.pick([3e38, -3e38, Number.NaN]) : twister.number()
      numbers.fill(value, at, choices.pick([at + 1, numbers.length]))
      return numbers
    }
    const start = (worker: Party, work: Promise<unknown>): void => {
      if (worker === liar && isOnWire)
        taps.use(lieAs(liar.agent as Actor, { choices, twister, lies }))
      work.catch((error) => {
        if (worker === liar || stop.signal.aborted || error instanceof MyelinError) return
        find(`an honest worker has crashed: ${describeError(error)}`)
      })
    }
    await kind.run({ chief, workers, choices, start, falsify })
  }
  try {
    await simulation.complete(play(), trainingMsMax, 'the training')
    return true
  } catch (error) {
    const isExplained = error instanceof LearningError && !bugs.test(error.message)
    if (!(isExplained && kind.mayFail)) find(describeError(error).split('\n')[0] as string)
    return false
  } finally {
    stop.abort()
    const closing = Promise.all(parties.map(({ agent }) => agent.close({ drainMs: 0 })))
    await simulation.complete(closing, trainingMsMax, 'closing the agents')
  }
}

/** Returns what decides on each lie. One may end the training, so some liars lie late, or only once. */
function lieChooser(choices: SeededRandom, lying: () => void): () => boolean {
  const chance = choices.pick([0.03, 0.2, 0.5])
  let left = choices.pick([1, 2, Number.POSITIVE_INFINITY])
  return () => {
    if (left === 0 || !choices.chance(chance)) return false
    left -= 1
    lying()
    return true
  }
}

function lieAs(
  { fabric }: Actor,
  { choices, twister, lies }: { choices: SeededRandom; twister: Twister; lies(): boolean },
): Disposable {
  const earlier = new Map<string, Uint8Array[]>()
  const pass = (session: LastingSession, type: string, bytes: Uint8Array): Uint8Array => {
    if (fabric.sessionsByPeer().get(session.peer.agent) !== session) return bytes
    const sent = [...(earlier.get(type) ?? []).slice(-8), new Uint8Array(bytes)]
    earlier.set(type, sent)
    if (!lies()) return bytes
    if (choices.chance(0.15)) return choices.pick(sent)
    if (bytes.length < 64 || choices.chance(0.5)) return twister.bytes(bytes)
    const at = choices.between(bytes.length >> 2, bytes.length - 16)
    return new Uint8Array(bytes).fill(choices.pick(floatBytes), at, at + 16)
  }
  const taps = new DisposableStack()
  for (const tap of tapSessions(pass)) taps.use(tap)
  return taps
}
