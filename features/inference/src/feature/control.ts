// The control methods behind `myelin model serve` and `myelin model ask`. The secret key stays in the command.

import { once } from 'node:events'
import { credentials } from '@myelin/credentials/feature'
import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type FeatureCall,
  type FeatureControl,
  millisecondsCheck,
  payloadCheck,
  perConnection,
} from '@myelin/feature'
import { checks } from '@myelin/wire'
import type { InferenceCaller } from '../caller.ts'
import type { Serving } from './serving.ts'

export interface Served {
  readonly model: string
  readonly normMax: number
}

/** Bytes are in base64url. */
export type InferenceMethods = {
  /** Serves the model until the call ends. Its one value comes when peers can ask. */
  readonly 'inference-serve': { params: { readonly file: string }; result: AsyncIterable<Served> }
  readonly 'inference-call': {
    params: {
      readonly to: string
      readonly payload: string
      readonly timeoutMs: number
      readonly stallMs?: number | undefined
    }
    result: { readonly payload: string }
  }
  /** The calls of one connection to one peer share a visit, which ends with the connection. */
  readonly 'inference-call-anonymously': InferenceMethods['inference-call']
}

const callChecks = {
  to: checks.text(controlTextBytesMax),
  payload: payloadCheck,
  timeoutMs: millisecondsCheck(controlTimeoutMsMax),
  stallMs: checks.optional(millisecondsCheck(controlTimeoutMsMax)),
}

const visitsOf = perConnection(
  () => new Map<string, InferenceCaller & AsyncDisposable>(),
  (callers) => {
    for (const caller of callers.values()) void caller[Symbol.asyncDispose]()
  },
)

export const inferenceControl: FeatureControl<InferenceMethods, FeatureCall<Serving>> = {
  schemas: {
    'inference-serve': { file: payloadCheck },
    'inference-call': callChecks,
    'inference-call-anonymously': callChecks,
  },
  calls: {
    async *'inference-serve'({ file }, { slot, signal }) {
      await using served = await (await slot.open()).serve(Buffer.from(file, 'base64url'))
      const { model, normMax } = served.description
      yield { model, normMax }
      if (!signal.aborted) await once(signal, 'abort')
    },
    'inference-call': async ({ to, payload, timeoutMs, stallMs }, { host, peers, signal }) => {
      const { callerOf } = await import('../caller.ts')
      const server = to.startsWith('/') ? to : await peers.find(to, { mayBeAway: true })
      const caller = callerOf(host.fabric, server)
      const answer = await caller(Buffer.from(payload, 'base64url'), { timeoutMs, stallMs, signal })
      return { payload: Buffer.from(answer).toString('base64url') }
    },
    'inference-call-anonymously': async ({ to, payload, timeoutMs, stallMs }, call) => {
      const { anonymousCallerOf } = await import('../anonymous-caller.ts')
      const { host, peers, signal } = call
      const agent = { types: host.fabric.types, network: host.use(credentials).attached.network }
      const callers = visitsOf(call)
      const caller = callers.get(to) ?? anonymousCallerOf(agent, peers.target(to))
      callers.set(to, caller)
      const answer = await caller(Buffer.from(payload, 'base64url'), { timeoutMs, stallMs, signal })
      return { payload: Buffer.from(answer).toString('base64url') }
    },
  },
}
