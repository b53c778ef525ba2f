// The globals of the web that an agent uses, for engines that lack them. None that exists is replaced.
// This folder imports nothing else, because it runs before the rest is loaded.

import type { Host } from '../host.ts'
import { AbortController, AbortSignal, DOMException } from './abort.ts'
import { Ip6Url } from './ip6-url.ts'
import { atob, btoa, TextDecoder, TextEncoder } from './text.ts'

/** The host behind the globals. */
let bound: Host | undefined
let isConfirmed = false

/** Returns what keeps the globals on this host, when it has proved to work. */
export function fillGlobals(host: Host): () => void {
  if (!isConfirmed) bound = host
  const timers = new Map<number, () => void>()
  let lastTimer = 0
  const fill = (target: object, members: object) => {
    for (const [name, value] of Object.entries(members))
      if (Reflect.get(target, name) === undefined) Reflect.set(target, name, value)
  }
  fill(Symbol, { dispose: Symbol('Symbol.dispose'), asyncDispose: Symbol('Symbol.asyncDispose') })
  fill(globalThis, {
    AbortController,
    AbortSignal,
    DOMException,
    TextDecoder,
    TextEncoder,
    atob,
    btoa,
    URL: Ip6Url,
    crypto: {},
    performance: { now: () => bound?.monotonicMs?.() ?? 0 },
    queueMicrotask: (callback: () => void) => void Promise.resolve().then(callback),
  })
  fill(globalThis.crypto, {
    getRandomValues: (target: ArrayBufferView) => {
      ;(bound as Host).random(new Uint8Array(target.buffer, target.byteOffset, target.byteLength))
      return target
    },
  })
  // The two are of use only as a pair, and some shells have the first alone.
  if (typeof globalThis.clearTimeout !== 'function')
    Object.assign(globalThis, {
      setTimeout: (callback: () => void, delayMs = 0) => {
        lastTimer += 1
        const id = lastTimer
        const fire = () => timers.delete(id) && callback()
        timers.set(id, (bound as Host).setTimer(delayMs, fire))
        return id
      },
      clearTimeout: (id: number) => {
        timers.get(id)?.()
        timers.delete(id)
      },
    })
  return () => {
    isConfirmed = true
  }
}
