// What `myelin a2a serve` offers: assistants of this machine, and peers that answer requests.

import { base64urlDecode, base64urlEncode, emptyBytes, utf8Decode, utf8Encode } from '@myelin/base'
import { bearerSecurity } from '../agent-card.ts'
import type { LetterWorkers } from '../letter-worker.ts'
import { textPart } from '../part-text.ts'
import type { OfferedAgent } from '../server.ts'
import type { A2aWorker } from '../turn.ts'
import type { Control } from './a2a-command.ts'

/** A task can take a while. */
const answerMs = 3_600_000

export interface Offer {
  readonly assistants: readonly string[]
  readonly peers: readonly string[]
  /** The type of the requests to peers. */
  readonly type: string
  readonly workers: LetterWorkers
  readonly connect: () => Promise<Control>
  /** True if clients need a token or a certificate. */
  readonly isGuarded: boolean
  /** Of Myelin, for the cards. */
  readonly version: string
}

/** The first agent is at the root, too. */
export function offeredAgents(offer: Offer): readonly OfferedAgent[] {
  const { assistants, peers, workers, isGuarded, version } = offer
  const named = [
    ...assistants.map((name) => ({
      name,
      description: `The assistant ${name}. What you write to it arrives as a letter.`,
      worker: workers.worker(name),
    })),
    ...peers.map((name) => ({
      name,
      description: `The agent ${name}. It answers requests.`,
      worker: peerWorker(name, offer),
    })),
  ]
  const agents = named.map(({ name, description, worker }) => ({
    path: name,
    card: {
      name,
      description,
      version,
      skills: [{ id: 'talk', name: 'Talk', description: `Takes a text and answers with one.` }],
      inputModes: ['text/*', 'application/json'],
      capabilities: { pushNotifications: true },
      security: isGuarded ? bearerSecurity : undefined,
    },
    worker,
  }))
  return [...agents.slice(0, 1).map((first) => ({ ...first, path: '' })), ...agents]
}

/** Sends each message to a handler of the peer, whose answer ends the task. */
function peerWorker(to: string, { type, connect }: Offer): A2aWorker {
  return {
    receive: async (turn) => {
      turn.begin()
      await using control = await connect()
      const payload = base64urlEncode(utf8Encode(turn.text))
      const isCustom = !['data', 'echo'].includes(type)
      const request = { to, type, payload, isCustom, timeoutMs: answerMs }
      const answer = await control.call('request', request)
      const bytes = base64urlDecode(answer.payload) ?? emptyBytes
      const text = utf8Decode(bytes)
      const file = { $case: 'raw', value: Buffer.from(bytes) } as const
      const part =
        text === undefined ? { ...textPart(''), content: file, mediaType: '' } : textPart(text)
      turn.artifact({ name: 'answer', parts: [part] })
      turn.complete()
    },
  }
}
