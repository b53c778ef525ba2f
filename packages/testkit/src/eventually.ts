// Waits for a condition that no event announces. Every wait has a deadline and runs on real time,
// whatever a test does to clocks and timers.

// Taken at import, because the mock timers of node:test replace the globals later.
const { clearImmediate, clearTimeout, setImmediate, setTimeout } = globalThis

const withinMsDefault = 30_000
/** Most conditions hold after a few turns of the event loop, which cost less than a timer. */
const quickLooks = 8
const pauseMsMax = 20
/** Node.js fires a longer timer at once. */
const timerMsMax = 2 ** 31 - 1

/** Options of `eventually`. */
export interface EventuallyOptions {
  /** What is awaited, for the error; the source text of `look` by default. */
  readonly what?: string
  /** How long to wait, in ms, before `patientMs` stretches it; 30 s by default. */
  readonly withinMs?: number
  /**
   * The pause between two looks, in ms; 0 looks in every turn of the event loop. By default the
   * pause grows from one turn to 20 ms.
   */
  readonly everyMs?: number
}

/**
 * Calls `look` until it returns something truthy, and returns that. It rejects with what `look`
 * throws, or at the deadline with an error that says what was awaited, even if a promise of `look`
 * is still pending. Afterwards it neither looks again nor leaves a timer behind.
 */
export async function eventually<Value>(
  look: () => Value | PromiseLike<Value>,
  { what, withinMs = withinMsDefault, everyMs }: EventuallyOptions = {},
): Promise<Exclude<Value, false | 0 | 0n | '' | null | undefined>> {
  const limitMs = patientMs(withinMs)
  // Made before the first await, while the caller is still on the stack.
  const late = new Error(`waited ${limitMs} ms in vain for ${what ?? look}`)
  Error.captureStackTrace(late, eventually)
  let cancel = () => {}
  let deadline: NodeJS.Timeout | undefined
  try {
    return await new Promise((resolve, reject) => {
      let isLate = false
      deadline = setTimeout(() => {
        isLate = true
        reject(late)
      }, limitMs)
      const attempt = async (looks: number) => {
        const value = await look()
        if (value) return resolve(value as never)
        if (isLate) return
        cancel = schedule(everyMs ?? pauseMsAfter(looks), () => attempt(looks + 1).catch(reject))
      }
      attempt(0).catch(reject)
    })
  } finally {
    clearTimeout(deadline)
    cancel()
  }
}

/**
 * Stretches a time limit for a slow or busy machine: it multiplies `ms` by the number in the
 * environment variable `TEST_SLOWNESS`, which is 1 by default. The result is a whole number
 * that a timer accepts.
 */
export function patientMs(ms: number): number {
  const text = process.env.TEST_SLOWNESS || '1'
  const slowness = Number(text)
  if (!Number.isFinite(slowness) || slowness <= 0)
    throw new RangeError(`TEST_SLOWNESS is "${text}": set it to a number above 0, such as 4`)
  return Math.min(Math.ceil(ms * slowness), timerMsMax)
}

function pauseMsAfter(looks: number): number {
  return looks < quickLooks ? 0 : Math.min(2 ** (looks - quickLooks), pauseMsMax)
}

/** Calls `action` after the pause, and returns a function that cancels the call. */
function schedule(pauseMs: number, action: () => void): () => void {
  if (pauseMs === 0) {
    const turn = setImmediate(action)
    return () => clearImmediate(turn)
  }
  const timer = setTimeout(action, pauseMs)
  return () => clearTimeout(timer)
}
