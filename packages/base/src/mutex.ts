// Mutexes for asynchronous tasks. Tasks run one at a time, in the order of the calls. They are not
// reentrant: a task that waits for a later task of the same mutex never ends. Pure.

const resolved: Promise<void> = Promise.resolve()

/** Options of `KeyedMutex`. */
export interface KeyedMutexOptions {
  /**
   * A task whose key is free starts during `run`, instead of in a microtask. It holds the key only
   * from its first `await` on, so it must not call `run` with that key before.
   */
  readonly startsSynchronously?: boolean
}

/** A mutex whose later tasks run whether or not an earlier one has failed. */
export class Mutex {
  #tail: Promise<void> = resolved

  /**
   * Starts `task` in a microtask, after all earlier tasks have ended. Only the returned promise
   * reports a failure, and it never counts as an unhandled rejection.
   */
  run<Value>(task: () => Value | PromiseLike<Value>): Promise<Value> {
    const result = this.#tail.then(task)
    this.#tail = result.then(ignore, ignore)
    return result
  }

  /** Resolves when the tasks that are queued now have ended. Never rejects. */
  settled(): Promise<void> {
    return this.#tail
  }
}

/** A mutex that a failed task poisons, for writes that build on each other. */
export class PoisoningMutex {
  #tail: Promise<void> = resolved

  /**
   * Starts `task` in a microtask, after all earlier tasks have succeeded. If one has failed, it
   * rejects with that error instead. The caller has to handle the rejection.
   */
  run(task: () => void | PromiseLike<void>): Promise<void> {
    this.#tail = this.#tail.then(task)
    return this.#tail
  }

  /** Resolves when the tasks that are queued now have succeeded, or rejects with the first failure. */
  settled(): Promise<void> {
    return this.#tail
  }
}

/** One `Mutex` for each key. A key takes memory only while it has tasks. */
export class KeyedMutex<Key> {
  readonly #tails = new Map<Key, Promise<void>>()
  readonly #startsSynchronously: boolean

  constructor({ startsSynchronously = false }: KeyedMutexOptions = {}) {
    this.#startsSynchronously = startsSynchronously
  }

  /** The number of keys that have tasks. */
  get size(): number {
    return this.#tails.size
  }

  /** Whether a task with this key runs or waits. */
  isLocked(key: Key): boolean {
    return this.#tails.has(key)
  }

  /** Like `Mutex.run`. If no task follows, the key is free before the caller sees the result. */
  run<Value>(key: Key, task: () => Value | PromiseLike<Value>): Promise<Value> {
    const earlier = this.#tails.get(key)
    const result =
      earlier === undefined && this.#startsSynchronously
        ? startNow(task)
        : (earlier ?? resolved).then(task)
    const release = (): void => {
      if (this.#tails.get(key) === tail) this.#tails.delete(key)
    }
    const tail = result.then(release, release)
    this.#tails.set(key, tail)
    return result
  }

  /** Resolves when the tasks that are queued now, with any key, have ended. Never rejects. */
  async settled(): Promise<void> {
    await Promise.all(this.#tails.values())
  }
}

/** Does what `Promise.try` does, which older browsers lack. */
function startNow<Value>(task: () => Value | PromiseLike<Value>): Promise<Value> {
  try {
    return Promise.resolve(task())
  } catch (error) {
    return Promise.reject(error)
  }
}

function ignore(): void {}
