// Makes the calls of a program, within its rights.

import type { NodeAgent, Services } from '@myelin/agent'
import { redactAddresses, utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import {
  type AskedCall,
  type DoorRights,
  doorCallBytesMax,
  doorMethods,
  fitted,
  forbidden,
  misuse,
  type PermittedMethod,
  packedFlag,
  readCall,
} from '@myelin/door'
import type { DoorCaller } from '@myelin/feature'
import { type AgentId, decodeJoinToken } from '@myelin/identity'
import type { ControlMethod } from '../control/control-protocol.ts'
import type { ControlStatus } from '../control/control-results.ts'
import { knownName } from '../control/known-name.ts'
import {
  callControlMethod,
  type Method,
  type MethodTable,
  tableFor,
} from '../control/method-table.ts'
import { PeerNames } from '../control/peer-names.ts'
import type { SendingMembers } from '../programs/command-programs.ts'
import { servicesParams, shownServices } from './door-services.ts'

interface Program {
  readonly agent: NodeAgent
  /** The members through which it sends. */
  readonly sender: SendingMembers
  readonly rights: DoorRights
  readonly connection: AbortSignal
}

type Params = Readonly<Record<string, unknown>>

/** These tell how peers are reached, or quote that in reasons and advice. The keys in addresses were given to the owner. */
const hasAddresses: ReadonlySet<string> = new Set([
  ...['peers', 'ping', 'explain', 'outbox'],
  ...['health', 'dead-letters', 'broadcast'],
])

/** The roles that a program at a shared agent may give an issuer. */
const sharedRoles: readonly unknown[] = [
  ...['peer', 'subscriber', 'publisher', 'approver', 'model-user', 'model-trainer'],
  ...['model-server', 'observer', 'worker', 'dispatcher', 'coordinator', 'member'],
]

/** Throws if the program may not make the call, or its parameters cannot be read. */
export function programMethod(asked: AskedCall, program: Program): PermittedMethod {
  const table = tableFor(program.agent, asked.type)
  if (!(table instanceof Promise)) return permit(table, asked, program)
  let method: PermittedMethod | undefined
  return {
    check: () => method?.check(),
    run: async (signal) => {
      method = permit(await table, asked, program)
      return await method.run(signal)
    },
    encode: (result) => (method as PermittedMethod).encode(result),
  }
}

/** The methods that some program may call. */
export function programMethods(table: MethodTable): Method[] {
  return [...table.values()].filter(({ caller }) => caller !== undefined)
}

function permit(table: MethodTable, asked: AskedCall, program: Program): PermittedMethod {
  const { agent, rights } = program
  const { type: name } = asked
  const method = table.get(name)
  const caller = method?.caller
  if (method === undefined || caller === undefined) {
    const names = programMethods(table).map((one) => one.name)
    throw misuse(`there is no call "${name}"; use one of ${names.join(', ')}`, {
      reason: 'unknown_method',
    })
  }
  const check = () => requireCaller(name, caller, rights)
  check()
  const isOwn = method.feature === undefined
  // These answer with the documents that commands print.
  const isDocument = isOwn && !Object.hasOwn(doorMethods, name)
  if (isDocument && asked.payload.length > doorCallBytesMax)
    throw misuse(`the parameters of "${name}" can have at most ${doorCallBytesMax} bytes`)
  const { params: given, values, encode } = readCall(asked, method.passesOn)
  const allowed = name === 'services' ? servicesParams(given, rights) : given
  const params = name === 'join' && !rights.isOwner ? sharedJoin(agent, given) : allowed
  const names = new PeerNames(agent)
  const nameOf = (id: AgentId) => names.of(id, knownName(agent, id))
  const shown = (result: unknown): unknown => {
    if (name === 'status') return counters(result as ControlStatus, rights)
    return isDocument || method.namesPeers ? new PeerNames(agent).within(result) : result
  }
  const payloadOf = (result: unknown): Uint8Array => {
    if (name === 'services') return encode(shownServices(result as Services, rights))
    const isRedacted = isOwn && !rights.isOwner && hasAddresses.has(name)
    if (!isDocument && !isRedacted) return encode(shown(result))
    const text = JSON.stringify(shown(result))
    const answer = isRedacted ? redactAddresses(text) : text
    return asked.flags & packedFlag ? encode(JSON.parse(answer)) : utf8Encode(answer)
  }
  const parts = { ...program, clock, values, nameOf }
  return {
    check,
    run: (signal) => callControlMethod(name as ControlMethod, params, { ...parts, signal }),
    encode: (result) => fitted(asked, payloadOf(result)),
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
