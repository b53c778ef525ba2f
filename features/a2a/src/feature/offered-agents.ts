// What `myelin a2a serve` offers: assistants of this machine, peers that answer requests, and
// queues of jobs.

import { UnsupportedOperationError } from '@a2a-js/sdk/errors'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { usageError } from '@myelin/command'
import { bearerSecurity } from '../agent-card.ts'
import { jobWorker, type ServedJobs } from '../job-worker.ts'
import type { LetterWorkers } from '../letter-worker.ts'
import { bytesPart, requireReadable, textPart } from '../part-text.ts'
import type { OfferedAgent } from '../server.ts'
import type { A2aWorker, Turn } from '../turn.ts'
import type { Control } from './a2a-command.ts'

/** A task can take a while. */
const answerMs = 3_600_000

const talking = {
  skills: [{ id: 'talk', name: 'Talk', description: 'Takes a text and answers with one.' }],
  inputModes: ['text/*', 'application/json'],
}
const working = {
  skills: [{ id: 'job', name: 'Job', description: 'Runs a job, and streams its output.' }],
  inputModes: ['text/plain', 'application/json', '*/*'],
  outputModes: ['text/plain', 'application/json', 'application/octet-stream'],
}

export interface Offer {
  readonly assistants: readonly string[]
  readonly peers: readonly string[]
  readonly queues: readonly string[]
  readonly jobs: ServedJobs
  /** The type of the requests to peers. */
  readonly type: string
  readonly workers: LetterWorkers
  readonly connect: () => Promise<Control>
  /** Of Myelin, for the cards. */
  readonly version: string
}

/** The first agent is at the root, too. */
export function offeredAgents(offer: Offer): readonly OfferedAgent[] {
  const { assistants, peers, queues, workers, version } = offer
  const named = [
    ...assistants.map((name) => ({
      name,
      description: `The assistant ${name}. What you write to it arrives as a letter.`,
      worker: workers.worker(name),
      abilities: talking,
    })),
    ...peers.map((name) => ({
      name,
      description: `The agent ${name}. It answers requests.`,
      worker: peerWorker(name, offer),
      abilities: talking,
    })),
    ...queues.map((queue) => ({
      // A slash would end the name in paths, and in the owners of tasks.
      name: queue.replaceAll('/', ':'),
      description: `The queue ${queue}. Each message becomes a job.`,
      worker: jobWorker(offer.jobs, queue),
      abilities: working,
    })),
  ]
  for (const { name } of named.slice(named.length - queues.length))
    if (named.filter((one) => one.name === name).length > 1)
      throw usageError(`"${name}" is offered twice; each agent needs a name of its own`)
  const agents = named.map(({ name, description, worker, abilities }) => ({
    path: name,
    card: {
      name,
      description,
      version,
      ...abilities,
      capabilities: { pushNotifications: true },
      security: bearerSecurity,
    },
    worker,
  }))
  return [...agents.slice(0, 1).map((first) => ({ ...first, path: '' })), ...agents]
}

/** Sends each message to a handler of the peer, whose answer ends the task. */
function peerWorker(to: string, { type, connect }: Offer): A2aWorker {
  const asking = new Map<string, AbortController>()
  const ask = async (turn: Turn, signal: AbortSignal): Promise<void> => {
    await using control = await connect()
    signal.throwIfAborted()
    const payload = utf8Encode(turn.text)
    const isCustom = !['data', 'echo'].includes(type)
    const request = { to, type, payload, isCustom, timeoutMs: answerMs }
    const { payload: bytes } = await control.call('request', request, { signal })
    const text = utf8Decode(bytes)
    const part = text === undefined ? bytesPart(bytes) : textPart(text)
    turn.artifact({ name: 'answer', parts: [part] })
    turn.complete()
  }
  return {
    check: ({ parts }, task) => {
      // The answer to either message would end the task.
      if (task !== undefined)
        throw new UnsupportedOperationError('a request has one message; begin another task')
      requireReadable(parts)
    },
    receive: async (turn) => {
      const stop = new AbortController()
      asking.set(turn.id, stop)
      try {
        turn.begin()
        await ask(turn, stop.signal)
      } catch (error) {
        if (!stop.signal.aborted) throw error
      } finally {
        asking.delete(turn.id)
      }
    },
    cancel: async ({ id }) => asking.get(id)?.abort(new Error('the task was cancelled')),
  }
}
