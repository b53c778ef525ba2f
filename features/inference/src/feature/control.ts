// The control methods behind `myelin model serve` and `myelin model ask`. The secret key stays in the command.

import { once } from 'node:events'
import { credentials } from '@myelin/credentials/feature'
import { type FeatureCall, perConnection } from '@myelin/feature'
import {
  base64url,
  controlOf,
  controlTimeoutMsMax,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  objectOf,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import type { InferenceCaller } from '../caller.ts'
import type { Serving } from './serving.ts'

export interface Served {
  readonly model: string
  readonly normMax: number
}

const callChecks = {
  to: shortText,
  payload: base64url,
  timeoutMs: milliseconds(controlTimeoutMsMax),
  stallMs: timeLimit,
}

const visitsOf = perConnection(
  () => new Map<string, InferenceCaller & AsyncDisposable>(),
  (callers) => {
    for (const caller of callers.values()) void caller[Symbol.asyncDispose]()
  },
)

export const inferenceMethods = {
  'inference-serve': {
    describes: 'Serves a model until the call ends. Its one value comes when peers can ask.',
    params: { file: base64url },
    yields: objectOf<Served>(),
  },
  'inference-call': {
    describes: 'Sends an encrypted call to the model of a peer.',
    params: callChecks,
    result: objectOf<{ readonly payload: string }>(),
  },
  'inference-call-anonymously': {
    describes:
      'Sends an encrypted call in an anonymous visit, which the calls of one connection to one peer share.',
    params: callChecks,
    result: objectOf<{ readonly payload: string }>(),
  },
} as const satisfies MethodDeclarations

export type InferenceMethods = MethodsOf<typeof inferenceMethods>

export const inferenceControl = controlOf<typeof inferenceMethods, FeatureCall<Serving>>(
  inferenceMethods,
  {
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
)
