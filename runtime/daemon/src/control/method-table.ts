// All methods of an agent in one table: its own, and those of its features. Commands and programs call the same ones.
// Those of features are loaded when one of them is called.

import { coreOf, featureFault, isBuiltIn, refuseIfOffInFipsMode, runnerOf } from '@myelin/agent'
import type { Fields } from '@myelin/base/check'
import { isDefault } from '@myelin/config'
import {
  type AnyFeature,
  checkParams,
  type DoorTerms,
  type FeatureCall,
  parameterFault,
} from '@myelin/feature'
import { plainValues } from '@myelin/feature/calls'
import { controlOf } from '@myelin/feature/methods'
import { within } from './control-deadline.ts'
import { ownCalls } from './control-methods.ts'
import type { CallParts } from './control-parts.ts'
import type { ControlMethod, ControlMethods } from './control-protocol.ts'
import { anyAgent, awaitTarget, memberOf, requireSole, targetOf } from './control-targets.ts'
import { knownName } from './known-name.ts'
import { ownMethods } from './own-methods.ts'

export interface Method extends DoorTerms {
  readonly name: string
  /** Undefined for a method of the agent itself. */
  readonly feature: AnyFeature | undefined
  readonly schema: Fields
  readonly run: (params: never, parts: never) => unknown
}

export type MethodTable = ReadonlyMap<string, Method>

const ownTable: MethodTable = new Map(methodsOf(controlOf(ownMethods, ownCalls)))
const tables = new WeakMap<readonly AnyFeature[], MethodTable | Promise<MethodTable>>()

/** A program's feature may have a method with one of these names, which then takes its place. */
const commonNames: readonly string[] = ['broadcast', 'connect', 'disconnect']

/** Throws `NODE_FEATURE` for a name that is taken. */
export async function loadMethods(features: readonly AnyFeature[]): Promise<MethodTable> {
  const table = new Map(ownTable)
  const controls = await Promise.all(features.map((feature) => feature.control?.()))
  for (const [at, feature] of features.entries())
    for (const [name, method] of methodsOf(controls[at] ?? { schemas: {}, calls: {} }, feature)) {
      const other = table.get(name)
      if (other !== undefined && (other.feature !== undefined || !commonNames.includes(name)))
        throw featureFault(
          `the feature "${feature.name}" has the control method "${name}", which an agent has already`,
        )
      table.set(name, method)
    }
  return table
}

/** A table in which to look for the name. It is a promise only while the methods of features load. */
export function tableFor(
  agent: CallParts['agent'],
  name: string,
): MethodTable | Promise<MethodTable> {
  const { features } = runnerOf(agent)
  const isOwn = ownTable.has(name) && (!commonNames.includes(name) || features.every(isBuiltIn))
  if (isOwn) return ownTable
  const known = tables.get(features)
  if (known !== undefined) return known
  const loading = loadMethods(features).then((table) => {
    tables.set(features, table)
    return table
  })
  tables.set(features, loading)
  return loading
}

/** Checks and runs one call in this process. Rejects with the error of the method. */
export async function callControlMethod<Name extends ControlMethod>(
  name: Name,
  params: ControlMethods[Name]['params'],
  parts: CallParts,
): Promise<ControlMethods[Name]['result']> {
  const found = tableFor(parts.agent, name)
  const table = found instanceof Promise ? await found : found
  const method = table.get(name)
  if (method === undefined) {
    const names = [...table.keys()].join(', ')
    throw parameterFault(`method must be one of ${names}`, { reason: 'unknown_method' })
  }
  const problem = checkParams(name, method.schema, { ...params })
  if (problem !== undefined) throw problem
  refreshHome(parts.agent)
  const call = method.feature === undefined ? parts : callOf(method.feature, parts, params)
  return (await method.run(params as never, call as never)) as ControlMethods[Name]['result']
}

const refreshed = new WeakSet<object>()

/** Calls that arrive together were all made before the home was read for the first of them. */
function refreshHome(agent: CallParts['agent']): void {
  if (refreshed.has(agent)) return
  coreOf(agent).homeWatch.refresh()
  refreshed.add(agent)
  queueMicrotask(() => refreshed.delete(agent))
}

function methodsOf(
  { schemas, calls, methods }: Record<'schemas' | 'calls', object> & { readonly methods?: object },
  feature?: AnyFeature,
): (readonly [string, Method])[] {
  return Object.entries(schemas as Record<string, Fields>).map(([name, schema]) => {
    const run: Method['run'] | undefined = Reflect.get(calls, name)
    if (run === undefined) throw featureFault(`the control method "${name}" has no call`)
    const terms: DoorTerms = Object(methods)[name] ?? {
      caller: Object(feature?.doorCalls)[name],
      namesPeers: feature?.doorNames?.includes(name),
    }
    const { caller, namesPeers, passesOn } = terms
    return [name, { name, feature, schema, run, caller, namesPeers, passesOn }]
  })
}

function callOf(feature: AnyFeature, parts: CallParts, params: object): FeatureCall<object> {
  const { agent, signal, connection = signal, values = plainValues(params) } = parts
  refuseIfOffInFipsMode(feature)
  const slot = runnerOf(agent).slotOf(feature)
  return {
    ...({ slot, host: slot.host, service: slot.service } as unknown as FeatureCall<object>),
    signal,
    connection,
    values,
    isOwner: parts.rights?.isOwner ?? true,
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
