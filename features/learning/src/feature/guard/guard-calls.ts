// The calls of a worker in another language to its guard. Each call and each answer is a frame: the lengths of a header
// and of a body as little-endian 32-bit numbers, the header as JSON, and the body. The first frame names the agent that
// signs. A `begin` with `hasLastWeights` has no body, and takes that of the one before.

import { emptyBytes, hexDecode, MyelinError, utf8Decode, utf8Encode } from '@myelin/base'
import { usageError } from '@myelin/command'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { WholeTask } from '../../own-model/hiding.ts'
import { type GuardParts, UpdateGuard } from '../../own-model/update-guard.ts'
import { ReceiptChecker } from '../../receipts/receipt-checker.ts'
import { receiptAction } from '../../receipts/receipt-notice.ts'
import type { ReceiptEvent } from '../../rounds/events.ts'

const headerBytesMax = 2 ** 20

type Call =
  | ({ readonly call: 'begin'; readonly hasLastWeights?: boolean } & Omit<WholeTask, 'body'>)
  | { readonly call: 'plan'; readonly parameters: WholeTask['parameters'] }
  | { readonly call: 'update'; readonly examples: number }
  | {
      readonly call: 'measure'
      readonly examples: number
      readonly metrics: Record<string, number>
      readonly bounds?: Record<string, number>
    }
  | { readonly call: 'answer'; readonly kind: string; readonly coordinator: AgentId }
  | ({ readonly call: 'receipt' } & SentUpdates)

/** What the worker's agent has sent last, with hashes in hex. */
interface SentUpdates {
  readonly agent: AgentId
  readonly sent: readonly { commitment: string; before: string; coordinator: AgentId }[]
}

export interface GuardLink {
  readonly input: AsyncIterable<Uint8Array>
  readonly output: { write(bytes: Uint8Array): unknown }
  readonly signal: AbortSignal
}

/** Answers until the input ends. `prepare` may add to `resources` what the guard needs, and the program gets its errors. */
export async function answerGuardCalls(
  { input: stream, output, signal }: GuardLink,
  prepare: (resources: AsyncDisposableStack) => Promise<Omit<GuardParts, 'onNote'>>,
): Promise<void> {
  const input = new Input(stream)
  const write = (header: object, body?: Uint8Array) => writeFrame(output, header, body)
  try {
    await using resources = new AsyncDisposableStack()
    const parts = await prepare(resources)
    using guard = await UpdateGuard.open({ ...parts, onNote: (note) => write({ note }) })
    write({ agent: agentIdOf(parts.signer.publicKey), keepsWeights: true })
    for (let frame = await input.frame(); frame !== undefined; frame = await input.frame()) {
      const { body, ...header } = await answer(guard, frame.call, frame.body)
      write(header, body)
    }
  } catch (error) {
    if (signal.aborted) return
    if (!(error instanceof MyelinError)) throw error
    // The program raises it. Only the pipe to it shows that the guard has failed.
    write({ error: { code: error.code, message: error.message } })
    await input.frame().catch(() => {})
  }
}

export function writeFrame(output: GuardLink['output'], header: object, body = emptyBytes): void {
  const text = utf8Encode(JSON.stringify(header))
  const lengths = Buffer.alloc(8)
  lengths.writeUInt32LE(text.length, 0)
  lengths.writeUInt32LE(body.length, 4)
  output.write(Buffer.concat([lengths, text]))
  output.write(body)
}

async function answer(guard: UpdateGuard, call: Call, body: Uint8Array) {
  switch (call.call) {
    case 'plan':
      return { ...(await guard.plan(call.parameters)), body: emptyBytes }
    case 'begin':
      guard.begin({ ...call, body })
      return { body: emptyBytes }
    case 'update':
      return await guard.update(body, call.examples)
    case 'measure':
      return await guard.measure(call.metrics, call.examples, call.bounds)
    case 'answer':
      return await guard.answer(call.kind, body, call.coordinator)
    case 'receipt':
      return { ...checkedReceipt(call, body), body: emptyBytes }
    default:
      throw usageError('this call is unknown; use a Python package of the same version')
  }
}

function checkedReceipt({ agent, sent }: SentUpdates, body: Uint8Array): ReceiptEvent | undefined {
  const events: ReceiptEvent[] = []
  const checker = new ReceiptChecker(publicKeyOf(agent), (event) => events.push(event))
  for (const { commitment, before, coordinator } of sent)
    checker.remember({
      commitment: hexDecode(commitment)!,
      before: hexDecode(before)!,
      coordinator,
    })
  checker.take({ action: receiptAction, body })
  return events[0]
}

class Input {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Uint8Array = emptyBytes
  /** The last bodies of these calls. The next ones overwrite them, since new memory costs more time than reading. */
  readonly #last: Record<'begin' | 'update', Uint8Array> = { begin: emptyBytes, update: emptyBytes }

  constructor(stream: AsyncIterable<Uint8Array>) {
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  /** Resolves to undefined at the end. */
  async frame(): Promise<{ readonly call: Call; readonly body: Uint8Array } | undefined> {
    const lengths = await this.#read(new Uint8Array(8))
    if (lengths === undefined) return undefined
    const view = new DataView(lengths.buffer)
    if (view.getUint32(0, true) > headerBytesMax)
      throw usageError('the input is no frame; let myelin.swarm.work start this command')
    const header = await this.#read(new Uint8Array(view.getUint32(0, true)))
    if (header === undefined) return undefined
    const call: Call = JSON.parse(utf8Decode(header) ?? '')
    if (call.call === 'begin' && call.hasLastWeights === true)
      return { call, body: this.#last.begin }
    const body = await this.#read(this.#room(call, view.getUint32(4, true)))
    return body && { call, body }
  }

  /** Other weights always get another view, by which the guard tells them apart. */
  #room({ call }: Call, length: number): Uint8Array {
    if (call !== 'begin' && call !== 'update') return new Uint8Array(length)
    const last = this.#last[call]
    this.#last[call] = last.length >= length ? last.subarray(0, length) : new Uint8Array(length)
    return this.#last[call]
  }

  async #read(bytes: Uint8Array): Promise<Uint8Array | undefined> {
    const { length } = bytes
    for (let at = 0; at < length; ) {
      if (this.#rest.length === 0) {
        const next = await this.#chunks.next()
        if (next.done === true) return undefined
        this.#rest = next.value
      }
      const part = this.#rest.subarray(0, length - at)
      bytes.set(part, at)
      at += part.length
      this.#rest = this.#rest.subarray(part.length)
    }
    return bytes
  }
}
