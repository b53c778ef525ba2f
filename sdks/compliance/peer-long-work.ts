// What the peer of the compliance cases does for cancellation, streamed answers, pools and jobs.

import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { AsyncQueue, type MyelinError } from '@myelin/base'
import type { NodeAgent } from '@myelin/node'
import { eventually, patientMs } from '@myelin/testkit'
import { type Behaviour, describe, expand, outcomeOf, wordsOf } from './peer-texts.ts'

/** Far more parts of a flood than all credits on the way allow. */
const floodPartsMax = 1000
/** In this time, a flood that nothing holds back makes progress. */
const floodPauseMs = 50

/** The message types that a program calls or that call it back. Also starts the workers of the peer. */
export function longBehaviours(peer: NodeAgent): Readonly<Record<string, Behaviour>> {
  const news = new AsyncQueue<string>(100)
  const tell = (signal: AbortSignal) =>
    news.push(`cancelled ${(signal.reason as MyelinError).code}`)
  let flooded = 0
  return {
    ...callsBack,
    ...workers(peer),
    /** The next thing that has happened to a handler. */
    news: async () => (await news.next()).value,
    patient: async (_, { signal }) => {
      news.push('begun')
      await once(signal, 'abort')
      tell(signal)
    },
    deadline: (_, { deadlineMs }) => (deadlineMs - Date.now() <= 10_000 ? 'soon' : 'late'),
    async *spell(_, { payload, signal }) {
      for (const word of Buffer.from(payload).toString().split(' ').filter(Boolean)) {
        if (word === 'break') throw new Error('a secret of the peer')
        if (word !== 'flood') yield expand(word)
        else {
          signal.addEventListener('abort', () => tell(signal))
          for (flooded = 0; flooded < floodPartsMax; flooded += 1) yield expand('*10000')
        }
      }
    },
    'flood-state': async () => {
      for (let seen = -1; seen !== flooded; await setTimeout(floodPauseMs)) seen = flooded
      return flooded < floodPartsMax ? 'held' : 'unbounded'
    },
  }
}

const callsBack: Readonly<Record<string, Behaviour>> = {
  'hurry-me': (agent, { from, payload }) => {
    const [type, text] = wordsOf(agent, payload)
    return outcomeOf(agent.request(from, type, expand(text), { timeoutMs: patientMs(700) }))
  },
  /** Tells the values of a streamed answer, and how it has ended. */
  'read-me': async (agent, { from, payload }) => {
    const [type, text] = wordsOf(agent, payload)
    const words: string[] = []
    const read = async () => {
      for await (const part of agent.requestStream(from, type, Buffer.from(text)))
        words.push(describe(part.payload))
    }
    const outcome = await outcomeOf(read())
    return [...words, outcome === 'ok' ? 'end' : outcome].join(' ')
  },
  /** Reads more than one credit, slowly, and leaves. A program that exceeds its credit loses its connection. */
  'sip-me': (agent, { from, payload }) => {
    const [type, text] = wordsOf(agent, payload)
    const sip = async () => {
      let count = 0
      for await (const _ of agent.requestStream(from, type, Buffer.from(text))) {
        if (count === 0) await setTimeout(floodPauseMs)
        count += 1
        if (count === 200) return
      }
      throw new Error('the flood has ended')
    }
    return outcomeOf(sip())
  },
  'anycast-me': async (agent, { payload }) => {
    const [type, text] = wordsOf(agent, payload)
    const { mesh } = agent
    if (mesh === undefined) return 'no mesh'
    await eventually(() => mesh.callable('helpers').length > 0)
    const asked = mesh.anycast('helpers', type, expand(text))
    return outcomeOf(asked.then((answer) => describe(answer.payload)))
  },
}

function workers(peer: NodeAgent): Readonly<Record<string, Behaviour>> {
  const mayGoOn = Promise.withResolvers<void>()
  peer.jobs.work<unknown[]>('mirror', function* ({ input }) {
    yield* input
    return input
  })
  peer.jobs.work('waver', async function* ({ attempt }) {
    yield `attempt ${attempt}`
    await mayGoOn.promise
    if (attempt === 1) throw new Error('a change of mind')
  })
  return { 'go-on': () => mayGoOn.resolve() }
}
