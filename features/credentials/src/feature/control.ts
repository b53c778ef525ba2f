// The control methods for anonymous credentials.

import { emptyBytes, ok } from '@myelin/base'
import { listOf } from '@myelin/base/check'
import { type FeatureCall, parameterFault, registerBytes } from '@myelin/feature'
import {
  anyBytes,
  controlOf,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import type { AgentId, CapabilityName } from '@myelin/identity'
import { featureTypeProblem, isFeatureType } from '@myelin/wire'
import type { OpenCredentials } from './open.ts'
import type { HeldCredential } from './ports.ts'

interface AnonymousRequest {
  readonly to: string
  readonly show: readonly string[]
  readonly type: string
  readonly payload: Uint8Array
  readonly isCustom?: boolean | undefined
  readonly timeoutMs?: number | undefined
}

interface Answer {
  readonly from: AgentId
  readonly type: string
  readonly payload: Uint8Array
}

type Call = Pick<
  FeatureCall<OpenCredentials>,
  'peers' | 'signal' | 'timeoutMs' | 'isTimeoutSet' | 'within'
> & {
  readonly slot: { open(): Promise<OpenCredentials> }
}

export const credentialMethods = {
  'credential-fetch': {
    describes: 'Gets an anonymous credential from the authority.',
    params: {},
    result: objectOf<HeldCredential>(),
  },
  'request-anonymously': {
    describes:
      'Sends a request in an anonymous visit. It is no option of `request`, because an agent that ignored one would reveal its name.',
    params: {
      to: shortText,
      type: shortText,
      payload: anyBytes,
      show: listOf(shortText, 64),
      isCustom: option,
      timeoutMs: timeLimit,
    },
    yields: objectOf<Answer>(),
  },
} as const satisfies MethodDeclarations

export type CredentialMethods = MethodsOf<typeof credentialMethods>

export const credentialControl = controlOf<typeof credentialMethods, Call>(credentialMethods, {
  'credential-fetch': async (_params, { slot }) => (await slot.open()).fetch(),
  'request-anonymously': requestAnonymously,
})

async function* requestAnonymously(message: AnonymousRequest, call: Call): AsyncGenerator<Answer> {
  const { type, timeoutMs = call.timeoutMs } = message
  const to = call.peers.target(message.to)
  const running = await call.slot.open()
  const { fabric, clock } = running.parts.host
  if (isFeatureType(fabric.types, type)) throw parameterFault(featureTypeProblem(type))
  if (message.isCustom) registerBytes(fabric, type)
  const bytes = message.payload
  const decoded = fabric.types.get(type)?.decode(bytes) ?? ok(bytes)
  if (!decoded.ok)
    throw parameterFault(`the payload does not fit the type "${type}": ${decoded.fault}`)
  const endMs = clock.monotonicMs() + timeoutMs
  const show = message.show as readonly CapabilityName[]
  await using visit = await call.within({ timeoutMs, what: `the visit at ${to}` }, (signal) =>
    running.visit(to, { show, signal }),
  )
  const isFixed = message.timeoutMs !== undefined || call.isTimeoutSet === true
  const leftMs = Math.max(1, Math.ceil(endMs - clock.monotonicMs()))
  const options = { [isFixed ? 'timeoutMs' : 'stallMs']: leftMs, signal: call.signal }
  for await (const answer of visit.requestStream(type, decoded.value, options)) {
    const payload = fabric.types.get(answer.type)?.encode(answer.payload) ?? emptyBytes
    yield { from: answer.from, type: answer.type, payload }
  }
}
