// The control methods that concern a program, with the rights that each needs.

import { redactAddresses, utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import type { AskedCall, DoorRights, PermittedMethod } from '@myelin/door'
import {
  doorCallBytesMax,
  doorFrameBytesMax,
  forbidden,
  headBytes,
  misuse,
  packedFlag,
} from '@myelin/door'
import { type AnyFeature, type DoorCaller, parameterFault } from '@myelin/feature'
import { type CallForm, jsonCall, packedCall } from '@myelin/feature/calls'
import { type AgentId, decodeJoinToken } from '@myelin/identity'
import type { NodeAgent } from '../agent/node-agent.ts'
import type { Services } from '../agent/services.ts'
import { checkParams } from '../control/control-lines.ts'
import type { ControlMethod, ControlStatus } from '../control/control-protocol.ts'
import { knownName } from '../control/known-name.ts'
import { callControlMethod } from '../control/method-table.ts'
import { PeerNames } from '../control/peer-names.ts'
import { runnerOf } from '../features/agent-features.ts'
import { builtInFeatures } from '../features/feature-list.ts'
import { isBuiltIn, laterMethods } from '../features/later-names.ts'
import { type CoreCall, coreCalls } from './core-calls.ts'
import { servicesParams, shownServices } from './door-services.ts'

type Params = Readonly<Record<string, unknown>>

const ownCalls: Readonly<Partial<Record<ControlMethod, DoorCaller>>> = {
  status: 'any',
  services: 'any',
  anycast: 'whole',
  peers: 'whole',
  ping: 'whole',
  explain: 'whole',
  outbox: 'whole',
  join: 'whole',
  invite: 'owner',
  'invite-list': 'owner',
  'invite-withdraw': 'owner',
  enrol: 'owner',
  'trust-list': 'owner',
  'trust-add': 'owner',
  'trust-pin': 'owner',
  'trust-remove': 'owner',
  topology: 'owner',
  metrics: 'owner',
}

/** These tell how peers are reached. The keys in their addresses were given to the owner. */
const hasAddresses: ReadonlySet<ControlMethod> = new Set(['peers', 'ping', 'explain', 'outbox'])

/** The method behind each call and who may make it, also for those that the features offer. */
export function doorCalls(features: readonly AnyFeature[] = builtInFeatures) {
  const calls = new Map(features.flatMap((one) => offersOf(one.doorCalls ?? {}, isBuiltIn(one))))
  for (const [name, offer] of offersOf(ownCalls, true))
    if (!calls.has(name) || !laterMethods.includes(name)) calls.set(name, offer)
  return calls
}

interface DoorOffer {
  readonly method: ControlMethod
  readonly caller: DoorCaller | undefined
  /** The right to a built-in method gives none to a program's method of the same name. */
  readonly isBuiltIn: boolean
}

function offersOf(calls: object, isBuiltIn: boolean): [string, DoorOffer][] {
  return Object.entries(calls).map(([method, caller]) => [
    method.replace(/^door\//, ''),
    { method: method as ControlMethod, caller, isBuiltIn },
  ])
}

/** The roles that a program at a shared agent may give an issuer: the usual one, or less. */
const sharedRoles: readonly unknown[] = ['member', 'coordinator', 'worker', 'observer']

const callers = new WeakMap<readonly AnyFeature[], ReturnType<typeof doorCalls>>()

/** Throws if the program may not make the call, or its parameters cannot be read. */
export function methodFor(
  { agent, rights }: { agent: NodeAgent; rights: DoorRights },
  asked: AskedCall,
  connection: AbortSignal,
): PermittedMethod {
  const { features } = runnerOf(agent)
  const calls = callers.get(features) ?? doorCalls(features)
  callers.set(features, calls)
  // A feature of the program may have had one of these names first.
  const core = Object.hasOwn(coreCalls, asked.type) ? coreCalls[asked.type] : undefined
  if (core !== undefined && !calls.has(asked.type))
    return coreMethod(core, asked, { agent, rights })
  const { method, caller, isBuiltIn = true } = calls.get(asked.type) ?? {}
  if (method === undefined || caller === undefined) {
    const all = [...calls.keys(), ...Object.keys(coreCalls)]
    throw misuse(`there is no call "${asked.type}"; use one of ${all.join(', ')}`)
  }
  const check = () => requireCaller(asked.type, caller, rights)
  check()
  const isOwn = isBuiltIn && Object.hasOwn(ownCalls, method)
  const isPacked = (asked.flags & packedFlag) !== 0
  if (isOwn && asked.payload.length > doorCallBytesMax)
    throw misuse(`the parameters of "${method}" can have at most ${doorCallBytesMax} bytes`)
  const { params: given, values, encode } = read(isPacked ? packedCall : jsonCall, asked.payload)
  const allowed = method === 'services' ? servicesParams(given, rights) : given
  const params = method === 'join' && !rights.isOwner ? sharedJoin(agent, given) : allowed
  const hasNames = isOwn || features.some(({ doorNames }) => doorNames?.includes(method))
  const names = new PeerNames(agent)
  const nameOf = (id: AgentId) => names.of(id, knownName(agent, id))
  const payloadOf = (result: unknown) => {
    if (!hasNames) return encode(result)
    if (method === 'services') return encode(shownServices(result as Services, rights))
    const isStatus = method === 'status'
    const shown = isStatus
      ? counters(result as ControlStatus, rights)
      : new PeerNames(agent).within(result)
    if (!isOwn) return encode(shown)
    const text = JSON.stringify(shown)
    const answer = rights.isOwner || !hasAddresses.has(method) ? text : redactAddresses(text)
    return isPacked ? encode(JSON.parse(answer)) : utf8Encode(answer)
  }
  const parts = { agent, clock, connection, values, nameOf, isBuiltIn }
  return {
    check,
    run: (signal) =>
      callControlMethod(method, params, { ...parts, signal, isOwner: rights.isOwner }),
    encode: (result) => {
      const payload = payloadOf(result)
      if (payload.length + headBytes <= doorFrameBytesMax) return payload
      throw misuse(
        `the result of "${asked.type}" has ${payload.length} bytes, which no frame holds`,
      )
    },
  }
}

function coreMethod(
  { caller, schema, run }: CoreCall,
  { type, flags, payload }: AskedCall,
  { agent, rights }: { agent: NodeAgent; rights: DoorRights },
): PermittedMethod {
  const check = () => requireCaller(type, caller, rights)
  check()
  const { params, encode } = read(flags & packedFlag ? packedCall : jsonCall, payload)
  const problem = checkParams(type, schema, params)
  if (problem !== undefined) throw parameterFault(problem)
  return {
    check,
    run: async (signal) => await run(params as never, { agent, rights, clock, signal }),
    // Reasons and advice can quote the addresses of peers, with their keys.
    encode: (result) =>
      encode(rights.isOwner ? result : JSON.parse(redactAddresses(JSON.stringify(result)))),
  }
}

/** Any program may ask, so the answer names no peer and no file. */
function counters(status: ControlStatus, rights: DoorRights): ControlStatus {
  const { agent, name, pid, peers, traffic, security } = status
  const addresses = rights.shown(status.addresses)
  return { agent, name, pid, addresses, peers, traffic, security }
}

function requireCaller(
  method: string,
  caller: DoorCaller,
  { isNarrowed, isOwner }: DoorRights,
): void {
  const isAllowed = caller === 'any' || (caller === 'whole' ? !isNarrowed : isOwner)
  if (isAllowed) return
  const isShared = caller === 'owner' && !isNarrowed
  const mend = isShared ? ', because it has not started the agent; use the command "myelin"' : ''
  throw forbidden(`call "${method}"${mend}`)
}

/** Only the owner decides on the roles of a known peer, or gives roles beyond the usual ones. */
function sharedJoin(agent: NodeAgent, { roles, ...rest }: Params): Params {
  if (roles === undefined) return rest
  if (Array.isArray(roles) && !roles.every((role) => sharedRoles.includes(role)))
    throw forbidden(`give other roles than ${sharedRoles.join(', ')}`)
  const token = typeof rest.token === 'string' ? decodeJoinToken(rest.token.trim()) : undefined
  const isStranger = token?.ok === true && agent.trust.get(token.value.issuer) === undefined
  return isStranger ? { ...rest, roles } : rest
}

function read(form: (payload: Uint8Array) => CallForm, payload: Uint8Array): CallForm {
  try {
    return form(payload)
  } catch (error) {
    throw misuse((error as Error).message)
  }
}
