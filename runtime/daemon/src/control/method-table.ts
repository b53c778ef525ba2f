// All control methods of an agent: its own, and those of its features. Those of features are loaded when
// a control socket opens, or when one of them is called in this process.

import { coreOf, featureFault, refuseIfOffInFipsMode, runnerOf } from '@myelin/agent'
import type { Fields } from '@myelin/base/check'
import { isDefault } from '@myelin/config'
import {
  type AnyFeature,
  type FeatureCall,
  type MethodCalls,
  parameterFault,
} from '@myelin/feature'
import { type FlowMethods, type FlowPages, flowSchemas, plainValues } from '@myelin/feature/calls'
import { controlOf } from '@myelin/feature/methods'
import { within } from './control-deadline.ts'
import { checkParams, unknownMethod } from './control-lines.ts'
import { ownCalls } from './control-methods.ts'
import type { CallParts } from './control-parts.ts'
import type { ControlMethod, ControlMethods } from './control-protocol.ts'
import { anyAgent, awaitTarget, memberOf, requireSole, targetOf } from './control-targets.ts'
import { knownName } from './known-name.ts'
import { ownMethods } from './own-methods.ts'

export interface Method {
  readonly schema: Fields
  /** Takes parameters that have passed the schema. */
  call(params: object, parts: CallParts): unknown
}

export type MethodTable = ReadonlyMap<string, Method>

type Calls<Parts> = Readonly<Record<string, (params: never, parts: Parts) => unknown>>

const flowCalls: MethodCalls<FlowMethods, CallParts & { readonly flows: FlowPages }> = {
  follow: ({ flow, method, params }, { takeOver: _, upgrade: __, ...parts }) =>
    parts.flows.open(flow, (signal) =>
      callControlMethod(method as ControlMethod, params, { ...parts, signal }),
    ),
  'follow-next': ({ flow }, { flows }) => flows.next(flow),
  'follow-close': ({ flow }, { flows }) => flows.close(flow),
}

/** The methods by which a connection follows others. */
export const flowMethods: MethodTable = new Map(methodsOf(flowSchemas, flowCalls, (parts) => parts))

/** Throws `NODE_FEATURE` for a name that is taken. */
export async function loadMethods(features: readonly AnyFeature[]): Promise<MethodTable> {
  const table = new Map(
    methodsOf(controlOf(ownMethods, ownCalls).schemas, ownCalls, (parts) => parts),
  )
  const controls = await Promise.all(features.map((feature) => feature.control?.()))
  for (const [at, feature] of features.entries()) {
    const { schemas = {}, calls = {} } = controls[at] ?? {}
    for (const [name, method] of methodsOf(schemas, calls, callOf.bind(undefined, feature))) {
      if (table.has(name) || flowMethods.has(name))
        throw featureFault(
          `the feature "${feature.name}" has the control method "${name}", which an agent has already`,
        )
      table.set(name, method)
    }
  }
  return table
}

/** Checks and runs one call in this process. Rejects with the error of the method. */
export async function callControlMethod<Name extends ControlMethod>(
  name: Name,
  params: ControlMethods[Name]['params'],
  parts: CallParts,
): Promise<ControlMethods[Name]['result']> {
  const { features } = runnerOf(parts.agent)
  const table = await tableOf(Object.hasOwn(ownCalls, name) ? noFeatures : features)
  const method = table.get(name)
  const problem = method
    ? checkParams(name.replace(/^door\//, ''), method.schema, { ...params })
    : parameterFault(unknownMethod(table), { reason: 'unknown_method' })
  if (problem !== undefined) throw problem
  coreOf(parts.agent).homeWatch.refresh()
  return (await method?.call(params, parts)) as ControlMethods[Name]['result']
}

const noFeatures: readonly AnyFeature[] = []
const tables = new WeakMap<readonly AnyFeature[], Promise<MethodTable>>()

function tableOf(features: readonly AnyFeature[]): Promise<MethodTable> {
  const table = tables.get(features) ?? loadMethods(features)
  tables.set(features, table)
  return table
}

function methodsOf<Parts>(
  schemas: object,
  calls: object,
  partsOf: (parts: CallParts, params: object) => Parts,
): (readonly [string, Method])[] {
  return Object.entries(schemas as Record<string, Fields>).map(([name, schema]) => {
    const run = (calls as Calls<Parts>)[name]
    if (run === undefined) throw featureFault(`the control method "${name}" has no call`)
    return [name, { schema, call: (params, parts) => run(params as never, partsOf(parts, params)) }]
  })
}

function callOf(feature: AnyFeature, parts: CallParts, params: object): FeatureCall<object> {
  const { agent, signal, connection = signal, values = plainValues(params), takeOver } = parts
  refuseIfOffInFipsMode(feature)
  const slot = runnerOf(agent).slotOf(feature)
  return {
    ...({ slot, host: slot.host, service: slot.service } as unknown as FeatureCall<object>),
    signal,
    connection,
    values,
    isOwner: parts.isOwner ?? true,
    takeOver,
    upgrade: parts.upgrade,
    timeoutMs: agent.configuration.request.timeoutMs,
    isTimeoutSet: !isDefault(agent.configuration.request, 'timeoutMs'),
    callMethod: (name, its) =>
      callControlMethod(name as ControlMethod, its, { ...parts, values: undefined }),
    within: (limit, work) => within(parts, limit, work),
    peers: {
      target: (written) => targetOf(agent, written),
      find: async (written, { mayBeAway = false, mustBeSole = false } = {}) => {
        const id = await awaitTarget(agent, written, { signal, isDurable: mayBeAway })
        if (mustBeSole) requireSole(agent, written)
        return id
      },
      member: (written) => memberOf(agent, written),
      any: (written) => anyAgent(agent, written),
      nameOf: parts.nameOf ?? ((id) => knownName(agent, id)),
    },
  }
}
