// A caller and a worker, and handlers that show what reaches them.

import { once } from 'node:events'
import type { HandlerInput } from '@myelin/fabric'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'

let pairs = 0

export async function openPair(
  ofWorker: CreateAgentOptions = {},
  ofCaller: CreateAgentOptions = {},
) {
  pairs += 1
  const opened = new AsyncDisposableStack()
  const listen = [`/memory/request-world-${pairs}`]
  const worker = opened.use(await createAgent({ name: 'worker', listen, ...ofWorker }))
  const caller = opened.use(await createAgent({ name: 'caller', ...ofCaller }))
  await caller.join(await worker.invite({ roles: ['member'] }), { roles: ['member'] })
  return { caller, worker, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

/** Handles `json` until the signal aborts. `code` resolves with the code of its reason. */
export function waitForAbort(agent: Pick<NodeAgent, 'handle'>) {
  const began = Promise.withResolvers<HandlerInput>()
  const code = Promise.withResolvers<string>()
  agent.handle('json', async (input) => {
    const { signal } = input
    began.resolve(input)
    if (!signal.aborted) await once(signal, 'abort')
    code.resolve(signal.reason.code)
    throw signal.reason
  })
  return { began: began.promise, code: code.promise }
}

/** Answers `json` with 0, 1, 2 and so on without end. */
export function countWithoutEnd(agent: Pick<NodeAgent, 'handle'>) {
  const ended = Promise.withResolvers<string>()
  const counter = { made: 0, ended: ended.promise }
  agent.handle('json', async function* ({ signal }) {
    try {
      for (;;) yield counter.made++
    } finally {
      ended.resolve(signal.reason?.code)
    }
  })
  return counter
}
