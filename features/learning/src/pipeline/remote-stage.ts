// A layer that another agent computes. All that it was sent since its last known weights is kept, so that
// another agent can take its place: it gets these weights and the same messages again, and is then where the
// lost one was.

import { describeError } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { type Agent, FabricError, type PeerTarget } from '@myelin/fabric'
import type { BackwardData, ForwardData, WeightSync } from '@myelin/wire'
import { checkOptions, demand, LearningError } from '../errors.ts'
import type { StageWeights } from './dense-stage.ts'

/** A layer, wherever it is. */
export interface Stage {
  /** The rate at which it learns, if that is known. A server tells it with its first answer. */
  readonly learningRate?: number | undefined
  /** Returns the outputs for some examples. */
  forward(values: Float32Array): Promise<Float32Array>
  /** Takes the gradient for the outputs of the oldest part, and returns that for its inputs. */
  backward(gradients: Float32Array): Promise<Float32Array>
  /** Returns the weights. Call it between batches. */
  weights(): Promise<StageWeights>
}

/** Options of `RemoteStage`. */
export interface RemoteStageOptions {
  readonly agent: Pick<Agent, 'request'>
  /** The agents that can compute the layer, in the order in which they are tried. */
  readonly servers: readonly PeerTarget[]
  /** The number of the layer, from 0 to 255. */
  readonly layer: number
  readonly weights: StageWeights
  readonly signal?: AbortSignal
  /** How long an answer may take, in ms. */
  readonly timeoutMs?: number
  /** Called when another agent takes over, with the number of messages that it gets again. */
  readonly onReplaced?: (event: { readonly layer: number; readonly replayed: number }) => void
}

type StageMessage = ForwardData | BackwardData | WeightSync

interface Sent {
  readonly type: 'forward-data' | 'backward-data' | 'weight-sync'
  readonly payload: StageMessage
  readonly answer: PromiseWithResolvers<StageMessage>
}

const stallMs = 10_000
const none = new Float32Array(0)
/** Without these rights, other servers would refuse the message too. */
const finalCodes = new Set(['FABRIC_FORBIDDEN', 'FABRIC_INCAPABLE'])
/**
 * A server keeps one layer of each number for an agent. This has the stage that has last put its weights there, since
 * an earlier one would train them unawares.
 */
const holders = new WeakMap<object, Map<string, symbol>>()

const remoteStageRules: OptionRules<RemoteStageOptions> = {
  agent: is.object,
  servers: is.list,
  layer: is.number,
  weights: is.object,
  signal: is.signal,
  timeoutMs: is.number,
  onReplaced: is.callback,
}

/** Has a layer computed by the first of several agents that is there. */
export class RemoteStage implements Stage {
  readonly #options: RemoteStageOptions
  readonly #mark = Symbol()
  #known: StageWeights
  /** What was sent since the weights were known, in this order. */
  #sent: Sent[] = []
  /** The place of the server in use. */
  #turn = 0
  #state: 'idle' | 'opening' | 'open' = 'idle'
  #failure: unknown
  #learningRate: number | undefined

  constructor(options: RemoteStageOptions) {
    checkOptions('RemoteStage', options, remoteStageRules)
    const mend = `layer ${options.layer} has no servers; name at least one`
    demand(options.servers.length > 0, 'LEARNING_OPTION_INVALID', mend)
    this.#options = options
    this.#known = options.weights
  }

  /** The rate of the servers, once one has told it. */
  get learningRate(): number | undefined {
    return this.#learningRate
  }

  async forward(values: Float32Array): Promise<Float32Array> {
    const { layer } = this.#options
    return ((await this.#send('forward-data', { layer, values })) as ForwardData).values
  }

  async backward(gradients: Float32Array): Promise<Float32Array> {
    const { layer } = this.#options
    return ((await this.#send('backward-data', { layer, gradients })) as BackwardData).gradients
  }

  async weights(): Promise<StageWeights> {
    const question = { layer: this.#options.layer, weights: none, biases: none }
    const { weights, biases } = (await this.#send('weight-sync', question)) as WeightSync
    this.#known = { weights, biases }
    // What was sent while the question was in flight is not in these weights.
    this.#sent = this.#sent.slice(this.#sent.findIndex(({ payload }) => payload === question) + 1)
    return { weights: weights.slice(), biases: biases.slice() }
  }

  #send(type: Sent['type'], payload: StageMessage): Promise<StageMessage> {
    const sent: Sent = { type, payload, answer: Promise.withResolvers() }
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#sent.push(sent)
    if (this.#state === 'open') this.#transmit(sent)
    else if (this.#state === 'idle') this.#open()
    return sent.answer.promise
  }

  #transmit({ type, payload, answer }: Sent): void {
    const turn = this.#turn
    this.#ask(type, payload).then(answer.resolve, (error) => this.#lost(turn, error))
  }

  async #ask(type: string, payload: StageMessage): Promise<StageMessage> {
    const { agent, servers, signal, timeoutMs } = this.#options
    const server = servers[this.#turn] as PeerTarget
    if (holders.get(agent)?.get(this.#place()) !== this.#mark) {
      const message =
        'another stage of this agent has taken the layer; give it another number or server'
      throw new LearningError('LEARNING_SWARM_FAILED', message)
    }
    const answer = await agent.request(server, type, payload, { signal, timeoutMs, stallMs })
    if (answer.type === type && this.#fits(payload, answer.payload as StageMessage))
      return answer.payload as StageMessage
    throw new LearningError('LEARNING_SWARM_FAILED', `the answer to ${type} does not fit the layer`)
  }

  #place(): string {
    return `${this.#options.servers[this.#turn]} ${this.#options.layer}`
  }

  /** A server that answers with other sizes, or with no numbers, counts as lost. */
  #fits(asked: StageMessage, answer: StageMessage): boolean {
    const { weights, biases } = this.#options.weights
    const [inputs, outputs] = [weights.length / biases.length, biases.length]
    const has = (values: Float32Array, length: number) =>
      values.length === length && values.every(Number.isFinite)
    if ('values' in asked)
      return has((answer as ForwardData).values, (asked.values.length / inputs) * outputs)
    if ('gradients' in asked)
      return has((answer as BackwardData).gradients, (asked.gradients.length / outputs) * inputs)
    const given = answer as WeightSync
    return (
      asked.weights.length > 0 || (has(given.weights, weights.length) && has(given.biases, outputs))
    )
  }

  /** Gives a server the known weights, and all that was sent since. */
  #open(): void {
    const turn = this.#turn
    const { agent, layer, onReplaced } = this.#options
    holders.set(agent, (holders.get(agent) ?? new Map()).set(this.#place(), this.#mark))
    this.#state = 'opening'
    const opened = (answer: StageMessage) => {
      const rate = (answer as Partial<WeightSync>).biases?.[0]
      this.#learningRate ??= rate
      if (!Object.is(rate, this.#learningRate)) {
        const message = 'it has another learning rate than the server before it'
        return this.#lost(turn, new LearningError('LEARNING_OPTION_INVALID', message))
      }
      this.#state = 'open'
      if (turn > 0) onReplaced?.({ layer, replayed: this.#sent.length })
      for (const sent of this.#sent) this.#transmit(sent)
    }
    this.#ask('weight-sync', { layer, ...this.#known }).then(opened, (error) =>
      this.#lost(turn, error),
    )
  }

  /** Every message that is in flight notices the loss of a server, of which the first counts. */
  #lost(turn: number, error: unknown): void {
    if (turn !== this.#turn || this.#failure !== undefined) return
    const { servers, signal, layer } = this.#options
    this.#turn += 1
    const isFinal = error instanceof FabricError && finalCodes.has(error.code)
    if (!isFinal && signal?.aborted !== true && this.#turn < servers.length) {
      this.#open()
      return
    }
    const message = `no agent can compute layer ${layer}, and the last was ${servers[turn]}: ${describeError(error)}`
    this.#failure = new LearningError('LEARNING_SWARM_FAILED', message, { cause: error })
    for (const { answer } of this.#sent) answer.reject(this.#failure)
  }
}
