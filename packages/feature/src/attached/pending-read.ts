// A read that returns its value in an own agent returns a promise in an attached program. Node.js
// checks no types, so this promise throws when it is used as the value.

import type { Clock } from '@myelin/base'
import { NodeError } from '@myelin/base'
import { isPlainObject } from '@myelin/base/check'
import { warnOnce } from '@myelin/base/options'

/** The `Mode` of an attached agent, whose reads are promises. */
export type AsyncReads = never

/** The `Mode` of an agent that may be own or attached, whose reads are values or promises. */
export type AnyReads = unknown

/** The result of a read that is synchronous in an own agent. Await it. */
export type Read<Mode, Value> = Promise<Value> | (Value & Mode)

/** How long a finished read may go without an `await` before the warning. */
const awaitedWithinMs = 5000

export class PendingRead<Value> extends Promise<Value> {
  #call = ''
  #isAwaited = false

  static {
    // Coercion, iteration, `toJSON` and the fields of the value all end up at this proxy.
    const get = (target: object, key: string | symbol, read: object) => {
      const isOfValue =
        typeof key === 'string' || key === Symbol.toPrimitive || key === Symbol.iterator
      if (isOfValue && !(key in target) && #call in read) throw read.misuse()
      return Reflect.get(target, key, read)
    }
    Object.setPrototypeOf(PendingRead.prototype, new Proxy(Promise.prototype, { get }))
  }

  static override get [Symbol.species](): PromiseConstructor {
    return Promise
  }

  /** Runs `read` at once. `call` is the name of the method as its user writes it. */
  static start<Value>(
    { clock, closeSignal }: { readonly clock: Clock; readonly closeSignal: AbortSignal },
    call: string,
    read: () => Promise<Value>,
  ): PendingRead<Value> {
    const pending = new PendingRead<Value>((resolve) => resolve(read()))
    pending.#call = call
    // Spreading and cloning read only own properties.
    Object.defineProperty(pending, 'missingAwait', { enumerable: true, get: pending.#refuse })
    const warn = () => {
      closeSignal.removeEventListener('abort', warn)
      if (!pending.#isAwaited) warnOnce('READ_NOT_AWAITED', pending.misuse().message)
    }
    const watch = () => {
      if (pending.#isAwaited || closeSignal.aborted) return warn()
      clock.setTimer(awaitedWithinMs, warn)
      closeSignal.addEventListener('abort', warn)
    }
    void Promise.prototype.then.call(pending, watch, watch)
    return pending
  }

  get isAwaited(): boolean {
    return this.#isAwaited
  }

  /** The error for a program that has taken this promise for its value. */
  misuse(): NodeError {
    const message = `${this.#call} returns a promise in an attached program; write "await ${this.#call}(…)", which also works with createAgent`
    return new NodeError('NODE_DOOR', message, { kind: 'usage' })
  }

  // biome-ignore lint/suspicious/noThenProperty: `await` calls this method of a subclass.
  override then<Next = Value, Other = never>(
    fulfilled?: ((value: Value) => Next | PromiseLike<Next>) | null,
    rejected?: ((reason: unknown) => Other | PromiseLike<Other>) | null,
  ): Promise<Next | Other> {
    this.#isAwaited = true
    return super.then(fulfilled, rejected)
  }

  #refuse(): never {
    throw this.misuse()
  }
}

/** Throws `NODE_DOOR` if the value is or contains a read that lacks its `await`. */
export function requireAwaited(value: unknown): void {
  const seen = new Set([value])
  for (const one of seen) {
    if (one instanceof PendingRead) throw one.misuse()
    if (Array.isArray(one) || isPlainObject(one))
      for (const part of Object.values(one)) if (typeof part === 'object') seen.add(part)
  }
}
