// Makes the calls of a program, within its rights.

import type { NodeAgent, Services } from '@myelin/agent'
import { runnerOf } from '@myelin/agent'
import { redactAddresses, utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import type { AskedCall, DoorRights, PermittedMethod } from '@myelin/door'
import {
  doorCallBytesMax,
  doorFrameBytesMax,
  doorMethods,
  forbidden,
  headBytes,
  misuse,
  packedFlag,
} from '@myelin/door'
import type { DoorCaller } from '@myelin/feature'
import { type CallForm, jsonCall, packedCall } from '@myelin/feature/calls'
import { type AgentId, decodeJoinToken } from '@myelin/identity'
import { checkParams } from '../control/control-lines.ts'
import type { ControlMethod } from '../control/control-protocol.ts'
import type { ControlStatus } from '../control/control-results.ts'
import { knownName } from '../control/known-name.ts'
import { callControlMethod } from '../control/method-table.ts'
import { PeerNames } from '../control/peer-names.ts'
import type { SendingMembers } from '../programs/command-programs.ts'
import { coreCalls } from './core-calls.ts'
import { type DoorOffer, doorOffers, findOffer } from './door-offers.ts'
import { servicesParams, shownServices } from './door-services.ts'

interface Program {
  readonly agent: NodeAgent
  /** The members through which it sends. */
  readonly sender: SendingMembers
  readonly rights: DoorRights
}

type Params = Readonly<Record<string, unknown>>

/** These tell how peers are reached. The keys in their addresses were given to the owner. */
const hasAddresses: ReadonlySet<ControlMethod> = new Set(['peers', 'ping', 'explain', 'outbox'])

/** The roles that a program at a shared agent may give an issuer. */
const sharedRoles: readonly unknown[] = [
  ...['peer', 'subscriber', 'publisher', 'approver', 'model-user', 'model-trainer'],
  ...['model-server', 'observer', 'worker', 'dispatcher', 'coordinator', 'member'],
]

/** Throws if the program may not make the call, or its parameters cannot be read. */
export function methodFor(
  program: Program,
  asked: AskedCall,
  connection: AbortSignal,
): PermittedMethod {
  const { features } = runnerOf(program.agent)
  const offer = findOffer(asked.type, features)
  if (offer !== undefined && !(offer instanceof Promise))
    return permit(offer, asked, { ...program, connection })
  let method: PermittedMethod | undefined
  return {
    check: () => method?.check(),
    run: async (signal) => {
      const found = await offer
      if (found === undefined) {
        const all = [...(await doorOffers(features)).keys()].join(', ')
        throw misuse(`there is no call "${asked.type}"; use one of ${all}`, {
          reason: 'unknown_method',
        })
      }
      method = permit(found, asked, { ...program, connection })
      return await method.run(signal)
    },
    encode: (result) => (method as PermittedMethod).encode(result),
  }
}

function permit(
  offer: DoorOffer,
  asked: AskedCall,
  { agent, sender, rights, connection }: Program & { readonly connection: AbortSignal },
): PermittedMethod {
  const { caller, source } = offer
  const method = offer.method as ControlMethod
  const check = () => requireCaller(asked.type, caller, rights)
  check()
  if (source === 'door') return { ...coreMethod(asked, { agent, sender, rights }), check }
  const isOwn = source === 'own'
  const isPacked = (asked.flags & packedFlag) !== 0
  if (isOwn && asked.payload.length > doorCallBytesMax)
    throw misuse(`the parameters of "${method}" can have at most ${doorCallBytesMax} bytes`)
  const {
    params: given,
    values,
    encode,
  } = read(isPacked ? (payload) => packedCall(payload, offer.passesOn) : jsonCall, asked.payload)
  const allowed = method === 'services' ? servicesParams(given, rights) : given
  const params = method === 'join' && !rights.isOwner ? sharedJoin(agent, given) : allowed
  const hasNames = isOwn || offer.namesPeers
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
  const parts = { agent, sender, clock, connection, values, nameOf }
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
  { type, flags, payload }: AskedCall,
  { agent, sender, rights }: Program,
): Omit<PermittedMethod, 'check'> {
  const name = type as keyof typeof doorMethods
  const { params, encode } = read(flags & packedFlag ? packedCall : jsonCall, payload)
  const fault = checkParams(name, doorMethods[name].params, params)
  if (fault !== undefined) throw fault
  return {
    run: async (signal) =>
      await coreCalls[name](params as never, { agent, sender, rights, clock, signal }),
    // Reasons and advice can quote the addresses of peers, with their keys.
    encode: (result) =>
      encode(
        rights.isOwner || name === 'dead-letter-read'
          ? result
          : JSON.parse(redactAddresses(JSON.stringify(result))),
      ),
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
  const hint = isShared ? ', because it has not started the agent; use the command "myelin"' : ''
  throw forbidden(`call "${method}"${hint}`)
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
