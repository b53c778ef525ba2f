// Requests of an agent beside those of the session under it: what types, rules, dispatch and handlers cost.

import { systemClock, systemRandom } from '@myelin/base/system'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import {
  acceptSession,
  dialSession,
  type Session,
  type SessionHandlers,
  sessionEnvironment,
} from '@myelin/session'
import { memory } from '@myelin/transport'
import type { Arena } from '../harness.ts'
import { payloadsOf } from '../peers/payloads.ts'
import { agentsAround, closeAgents } from './agents.ts'

/** Requests in flight at once. */
const flyingMax = 64
const share = 0.9
/** R254: of one request to an agent on the same machine, its answer included. */
const answerMsMax = 10
const alone = 1_000

export async function requestArena({ requests }: { readonly requests: number }): Promise<Arena> {
  const agents = await agentsAround(1)
  const [answering, asking] = agents as [(typeof agents)[0], (typeof agents)[0]]
  answering.handle('echo', ({ payload }) => payload)
  const session = await bareSession()
  const payloads = payloadsOf(64)
  const sampleOf = (ask: (payload: Uint8Array) => Promise<unknown>) => async () => {
    const startMs = performance.now()
    const one = async (first: number) => {
      for (let i = first; i < requests; i += flyingMax)
        await ask(payloads[i % payloads.length] as Uint8Array)
    }
    await Promise.all(Array.from({ length: flyingMax }, (_, i) => one(i)))
    return [(requests / (performance.now() - startMs)) * 1000]
  }
  const slowest = async () => {
    const times: number[] = []
    for (let i = 0; i < Math.min(alone, requests); i += 1) {
      const startMs = performance.now()
      await asking.request(answering.id, 'echo', payloads[i % payloads.length] as Uint8Array)
      times.push(performance.now() - startMs)
    }
    times.sort((a, b) => a - b)
    return [times[Math.floor(times.length * 0.99)] as number]
  }
  const lone = 'one request at a time, 99 of 100 answered within'
  const title = 'requests of 64 B answered'
  const goals = [{ peer: 'session', atLeast: share }]
  return {
    contests: [
      {
        title,
        metrics: [{ metric: title, unit: 'requests/s', goals }],
        contenders: [
          {
            name: 'myelin',
            sample: sampleOf((payload) => asking.request(answering.id, 'echo', payload)),
          },
          {
            name: 'session',
            sample: sampleOf(async (payload) => {
              const answer = await session.request('echo', payload)
              answer.release()
            }),
          },
        ],
      },
      {
        title: lone,
        metrics: [{ metric: lone, unit: 'ms', goals: [{ atMost: answerMsMax }] }],
        contenders: [{ name: 'myelin', sample: slowest }],
      },
    ],
    [Symbol.asyncDispose]: async () => {
      await session.close()
      await closeAgents(agents)
    },
  }
}

/** The same over the same transport, without an agent: its peer answers with what it gets. */
async function bareSession(): Promise<Session> {
  const transport = memory()
  const address = '/memory/bench-bare-session'
  const [near, far] = [environment(), environment()]
  const handlers: SessionHandlers = {
    opened: () => {},
    message: (message) => {
      if (message.kind === 'request') message.reply(message.payload)
      message.release()
    },
    stream: (stream) => stream.reset(),
    drain: () => {},
    closed: () => {},
  }
  await transport.listen(address, (stream) => void acceptSession(stream, far, { handlers }))
  return await dialSession(await transport.dial(address), near, {
    handlers,
    expected: far.keys.agent,
    staticKey: far.keys.staticKey.publicKey,
  })
}

function environment() {
  const keys = AgentKeys.generate(systemRandom)
  const staticKey = keys.staticKey.publicKey
  const record = createPeerRecord(keys, { sequence: 1, nowMs: systemClock.wallMs(), staticKey })
  return sessionEnvironment({
    clock: systemClock,
    random: systemRandom,
    keys,
    record: () => record,
    authorize: () => ({ isAdmitted: true, roles: [] }),
  })
}
