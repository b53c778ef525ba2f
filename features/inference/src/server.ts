// Serves a model to callers whose rows stay encrypted. Every request is checked here, before the thread gets any work.

import { type Clock, hexEncode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { refuseInFipsMode, sha256 } from '@myelin/crypto'
import type { Agent } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import { type TableModel, tableModelToFile } from '@myelin/learning/tables'
import { circuitOf } from './ckks/circuit.ts'
import { frameKey, frameQuery } from './ckks/seal-form.ts'
import { InferenceError } from './errors.ts'
import { HeldClients, type Sender } from './held-clients.ts'
import { descriptionBytesMax, peerPendingMax, pendingMax, visitorPendingMax } from './limits.ts'
import {
  type ClientRequest,
  type Description,
  decodeRequest,
  encodeAnswer,
  encodeDescription,
  inferenceType,
  type Status,
} from './protocol.ts'
import { type CkksThread, ckksThread } from './thread.ts'

/** A model that an agent serves. Dispose it to stop. */
export interface EncryptedService extends AsyncDisposable {
  readonly description: Description
  /** The clients whose keys it holds, the queries that it has answered, and the requests for which it had no room. */
  readonly counts: { readonly clients: number; readonly queries: number; readonly busy: number }
  /** Deletes the keys of an agent. */
  forgetPeer(peer: string): void
}

/**
 * Answers the encrypted queries of peers that have the capability `forward-propagation`. An agent serves one model. Throws
 * `INFERENCE_MODEL_UNFIT`, `INFERENCE_SERVED_ALREADY`, or `BASE_PACKAGE` if `node-seal` is missing.
 */
export async function serveEncrypted(
  agent: Pick<Agent, 'handle' | 'peers' | 'types'>,
  model: TableModel,
): Promise<EncryptedService> {
  // A visitor is never a peer. Asking whether it visits would miss one that has left since it sent its request.
  const isNamed = (from: string) => agent.peers().some((peer) => peer.agent === from)
  const server = await ModelServer.open(model, { isNamed })
  try {
    registerBytes(agent, inferenceType)
    server.own(
      agent.handle<Uint8Array>(inferenceType, ({ from, payload }) => server.answer(from, payload)),
    )
    return server
  } catch (cause) {
    await server[Symbol.asyncDispose]()
    if (Object(cause).code !== 'FABRIC_HANDLER_EXISTS') throw cause
    const message = 'this agent serves a model already; stop that one, or use another agent'
    throw new InferenceError('INFERENCE_SERVED_ALREADY', message, { cause })
  }
}

interface ServerParts {
  readonly clock: Clock
  readonly start: typeof ckksThread
  readonly isNamed: (peer: string) => boolean
}

export class ModelServer implements EncryptedService {
  readonly description: Description
  readonly #described: Uint8Array
  readonly #thread: CkksThread
  readonly #clients: HeldClients
  readonly #isNamed: ServerParts['isNamed']
  readonly #owned = new DisposableStack()
  /** The sender of each request that the thread has not finished. */
  readonly #pending: Sender[] = []
  #queries = 0
  #busy = 0

  static async open(
    model: TableModel,
    { clock = systemClock, start = ckksThread, isNamed = () => true }: Partial<ServerParts> = {},
  ): Promise<ModelServer> {
    refuseInFipsMode('encrypted inference')
    const { layout, layers, normMax } = circuitOf(model)
    const { schema, privacy } = model
    const id = hexEncode(sha256(tableModelToFile(model)))
    const description = { model: id, layout, normMax, schema, ...(privacy && { privacy }) }
    const server = new ModelServer(description, start({ layout, layers }), { clock, isNamed })
    await server.#thread.run('start', undefined).catch(async (error: unknown) => {
      await server[Symbol.asyncDispose]()
      throw error
    })
    return server
  }

  private constructor(
    description: Description,
    thread: CkksThread,
    { clock, isNamed }: Omit<ServerParts, 'start'>,
  ) {
    this.description = description
    this.#described = encodeAnswer('ok', encodeDescription(description))
    if (this.#described.length > descriptionBytesMax) {
      const message = 'the names of the columns and categories take over 1 MiB; shorten them'
      throw new InferenceError('INFERENCE_MODEL_UNFIT', message)
    }
    this.#thread = thread
    this.#isNamed = isNamed
    // A thread that has failed or is closed has no keys.
    this.#clients = new HeldClients(
      clock,
      (client) => void thread.run('forget', client).catch(() => {}),
    )
  }

  get counts(): EncryptedService['counts'] {
    return { clients: this.#clients.size, queries: this.#queries, busy: this.#busy }
  }

  /** Disposes something when the server closes. */
  own(handler: Disposable): void {
    this.#owned.use(handler)
  }

  async answer(peer: string, bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeRequest(bytes)
    if (request === undefined) return encodeAnswer('malformed')
    if (request.kind === 'describe') return this.#described
    const outcome = await this.#serve(peer, request)
    if (outcome === 'busy') this.#busy += 1
    if (typeof outcome === 'string') return encodeAnswer(outcome)
    this.#queries += 1
    return encodeAnswer('ok', outcome)
  }

  forgetPeer(peer: string): void {
    this.#clients.forgetAll(peer)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#owned.dispose()
    this.#clients.forgetAll()
    await this.#thread[Symbol.asyncDispose]()
  }

  async #serve(peer: string, request: ClientRequest): Promise<Status | Uint8Array> {
    const { kind, part, body } = request
    const { model, layout } = this.description
    const client = `${peer} ${request.client}`
    if (request.model !== model) return 'other model'
    if (kind === 'forget') {
      this.#clients.forget(client)
      return 'ok'
    }
    const framed = kind === 'key' ? frameKey(layout, part, body) : frameQuery(layout, body)
    if (framed === undefined) return 'malformed'
    if (!this.#clients.has(client) && (kind === 'query' || part > 0)) return 'forgotten'
    const pending = this.#pending
    const sender = { peer, isNamed: this.#isNamed(peer) }
    const own = pending.filter((one) => one.peer === peer).length
    const visitors = sender.isNamed ? 0 : pending.filter((one) => !one.isNamed).length
    if (pending.length >= pendingMax || own >= peerPendingMax || visitors >= visitorPendingMax)
      return 'busy'
    if (!this.#clients.use(sender, client)) return 'busy'
    pending.push(sender)
    try {
      // Cloning would copy the bytes twice, and with them all of the buffer that they lie in.
      const copy = { ...framed, bytes: new Uint8Array(framed.bytes) }
      const transfer = [copy.bytes.buffer]
      // No signal is passed on, because an abort would end the thread with the keys of all clients.
      return kind === 'key'
        ? await this.#thread.run('keep', { client, part, key: copy }, { transfer })
        : await this.#thread.run('answer', { client, query: copy }, { transfer })
    } catch (error) {
      // The client tries again, and finds a server that has started anew or none.
      if (this.#owned.disposed) return 'busy'
      throw error
    } finally {
      pending.splice(pending.indexOf(sender), 1)
    }
  }
}
