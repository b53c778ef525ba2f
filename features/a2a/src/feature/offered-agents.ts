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
  /** As `--description` has them: `NAME=TEXT`. */
  readonly descriptions: readonly string[]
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
      given: name,
      description: `The assistant ${name}. What you write to it arrives as a letter.`,
      worker: workers.worker(name),
      abilities: talking,
    })),
    ...peers.map((name) => ({
      name,
      given: name,
      description: `The agent ${name}. It answers requests.`,
      worker: peerWorker(name, offer),
      abilities: talking,
    })),
    ...queues.map((queue) => ({
      // A slash would end the name in paths, and in the owners of tasks.
      name: queue.replaceAll('/', ':'),
      given: queue,
      description: `The queue ${queue}. Each message becomes a job.`,
      worker: jobWorker(offer.jobs, queue, { withHistory: offer.withHistory }),
      abilities: working,
    })),
  ]
  for (const { name } of named.slice(named.length - queues.length))
    if (named.filter((one) => one.name === name).length > 1)
      throw usageError(`"${name}" is offered twice; each agent needs a name of its own`)
  const described = readDescriptions(offer)
  const agents = named.map(({ name, given, description, worker, abilities }) => {
    const own = described.get(given)
    const card = {
      name,
      description: own ?? description,
      version,
      ...abilities,
      // Clients also choose an agent by its skills.
      skills: abilities.skills.map((one) => ({ ...one, description: own ?? one.description })),
      capabilities: { pushNotifications: true },
      security: bearerSecurity,
    }
    return { path: name, card, worker }
  })
  return [...agents.slice(0, 1).map((first) => ({ ...first, path: '' })), ...agents]
}

function readDescriptions({ assistants, peers, queues, descriptions }: Offer): Map<string, string> {
  const names = [...assistants, ...peers, ...queues]
  const read = (written: string): [string, string] => {
    const [, name = '', text = ''] = /^([^=]+)=(.+)$/s.exec(written) ?? []
    if (names.includes(name)) return [name, text]
    throw usageError(
      `--description must be NAME=TEXT, with one of these names: ${names.join(', ')}`,
    )
  }
  return new Map(descriptions.map(read))
}
