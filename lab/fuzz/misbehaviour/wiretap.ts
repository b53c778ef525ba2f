// Sees all messages of a scene. It keeps the latest of each type as samples, notices secrets on their
// way to a peer that may not have them, and makes the liars' own protocols lie now and then, so that
// lies also come at the right moment, and as answers.

import type { AgentId } from '@myelin/identity'
import type { SeededRandom } from '@myelin/testkit'
import { Dispatcher } from '../../../packages/fabric/src/messages/dispatcher.ts'
import { LastingSession } from '../../../packages/session/src/lasting-session.ts'
import { around } from './around.ts'
import type { Twister } from './twister.ts'

export interface WiretapParts {
  readonly random: SeededRandom
  readonly twister: Twister
  isLiar(agent: AgentId): boolean
  /** Whether a liar sends in this session, to the agent under test. */
  isOfLiar(session: LastingSession): boolean
  find(finding: string): void
}

interface Secret {
  readonly bytes: Buffer
  mayGet(agent: AgentId): boolean
}

const samplesMax = 24
const sampleBytesMax = 50_000
const lieChance = 0.3

export class Wiretap implements Disposable {
  /** While this is false, the protocols of liars are honest. */
  isLying = false
  readonly #parts: WiretapParts
  readonly #samples = new Map<string, Uint8Array[]>()
  readonly #secrets: Secret[] = []
  readonly #taps = new DisposableStack()
  #isDirect = false

  constructor(parts: WiretapParts) {
    this.#parts = parts
    const taps = [
      ...tapSessions((session, type, bytes) => this.#pass(session, type, bytes)),
      // These see what has travelled inside mail, publications and acknowledged messages.
      around(Dispatcher.prototype, 'dispatch', (_, [message, from, gate], dispatch) => {
        this.#arrived(message, from)
        dispatch(message, from, gate)
      }),
      around(Dispatcher.prototype, 'dispatchTo', (_, [handler, message, about], dispatchTo) => {
        this.#arrived(message, about.from)
        dispatchTo(handler, message, about)
      }),
    ]
    for (const tap of taps) this.#taps.use(tap)
  }

  /** The latest valid payloads of a type, of any sender. */
  samples(type: string): readonly Uint8Array[] {
    return this.#samples.get(type) ?? []
  }

  /** Returns a text that must not be sent to any other agent than these. */
  secret(what: string, mayGet: Secret['mayGet']): string {
    const text = `secret ${what}`
    this.#secrets.push({ bytes: Buffer.from(text), mayGet })
    return text
  }

  /** What `send` sends at once is neither changed nor kept as a sample. */
  direct<Value>(send: () => Value): Value {
    this.#isDirect = true
    try {
      return send()
    } finally {
      this.#isDirect = false
    }
  }

  [Symbol.dispose](): void {
    this.#taps.dispose()
  }

  #pass(session: LastingSession, type: string, bytes: Uint8Array): Uint8Array {
    if (this.#isDirect) return bytes
    const { random, twister, isOfLiar, find } = this.#parts
    const secret = this.#secretIn(bytes)
    const to = session.peer
    if (secret?.mayGet(to.agent) === false)
      find(`${to.name} was sent the ${secret.bytes} in ${type}`)
    if (secret !== undefined) return bytes
    this.add(type, bytes)
    const isLie = this.isLying && isOfLiar(session) && random.chance(lieChance)
    return isLie ? twister.bytes(bytes) : bytes
  }

  #arrived({ type, payload }: { type: string; payload: Uint8Array }, from: AgentId): void {
    if (this.isLying && this.#parts.isLiar(from)) return
    if (this.#secretIn(payload) === undefined) this.add(type, payload)
  }

  #secretIn({ buffer, byteOffset, length }: Uint8Array): Secret | undefined {
    const view = Buffer.from(buffer, byteOffset, length)
    return view.includes('secret ')
      ? this.#secrets.find(({ bytes }) => view.includes(bytes))
      : undefined
  }

  /** Keeps a sample. The first ones stay, because some messages are sent only at the beginning. */
  add(type: string, bytes: Uint8Array): void {
    if (bytes.length > sampleBytesMax) return
    const kept = this.#samples.get(type) ?? []
    this.#samples.set(type, kept)
    if (kept.push(new Uint8Array(bytes)) > samplesMax)
      kept.splice(this.#parts.random.between(samplesMax / 3, samplesMax - 1), 1)
  }
}

/** Sends what `pass` returns in place of each message, request and answer of all sessions. */
export function tapSessions(
  pass: (session: LastingSession, type: string, bytes: Uint8Array) => Uint8Array,
): Disposable[] {
  const session = LastingSession.prototype
  return [
    around(session, 'post', (self, [type, bytes, options], post) =>
      post(type, pass(self, type, bytes), options),
    ),
    around(session, 'request', (self, [type, bytes, options, parts], request) =>
      request(type, pass(self, type, bytes), options, parts),
    ),
    around(session, 'reply', (self, [id, type, bytes, ...rest], reply) =>
      reply(id, type, pass(self, type, bytes), ...rest),
    ),
  ]
}
