// What `myelin a2a serve` offers: assistants of this machine, peers that answer requests, and
// queues of jobs.

import { usageError } from '@myelin/command'
import { bearerSecurity } from '../agent-card.ts'
import { jobWorker, type ServedJobs } from '../job-worker.ts'
import type { LetterWorkers } from '../letter-worker.ts'
import type { OfferedAgent } from '../server.ts'
import { type PeerWorkerParts, peerWorker } from './peer-worker.ts'

const talking = {
  skills: [{ id: 'talk', name: 'Talk', description: 'Takes a text and answers with one.' }],
  inputModes: ['text/*', 'application/json'],
}
const working = {
  skills: [{ id: 'job', name: 'Job', description: 'Runs a job, and streams its output.' }],
  inputModes: ['text/plain', 'application/json', '*/*'],
  outputModes: ['text/plain', 'application/json', 'application/octet-stream'],
}

export interface Offer extends PeerWorkerParts {
  readonly assistants: readonly string[]
  readonly peers: readonly string[]
  readonly queues: readonly string[]
  readonly jobs: ServedJobs
  readonly workers: LetterWorkers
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
