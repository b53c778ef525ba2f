// The implementation of the control methods for assistants.

import { randomUUID } from 'node:crypto'
import { type Clock, silentLogger } from '@myelin/base'
import type { FeatureCall, MethodCalls } from '@myelin/feature'
import { notRunningFault, parameterFault, perConnection } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { LocalService } from '../http/local-service.ts'
import type { AgentAssistants, RunningAssistants } from '../machine/agent-assistants.ts'
import { networkView } from '../mcp/network-view.ts'
import { assistantMethods } from './assistant-protocol.ts'
import { type TeamMethods, teamMethods } from './team-protocol.ts'
import { type TokenMethods, tokenMethods } from './token-protocol.ts'

type Methods = AssistantMethods & TeamMethods & TokenMethods

interface Call
  extends Pick<FeatureCall<AgentAssistants>, 'signal' | 'connection' | 'upgrade' | 'callMethod'> {
  readonly host: { readonly clock: Clock; readonly fabric: { readonly id: AgentId } }
  readonly slot: { open(): Promise<RunningAssistants> }
  readonly service: LocalService | undefined
}

import type { Assistant } from '../../assistant.ts'
import { callAssistant, callOwner } from '../../calls.ts'
import type { AssistantMethods } from './assistant-protocol.ts'
import {
  assistantAbove,
  newsOfSession,
  noteAnnouncement,
  noteSession,
} from './assistant-sessions.ts'

/** The assistants that have joined on each connection. No other connection can use them. */
const joinedOn = perConnection(() => new Map<string, Assistant>())

const calls: MethodCalls<Methods, Call> = {
  'assistant-join': async (newcomer, call) => {
    const { slot, connection } = call
    const assistant = await (await slot.open()).join(newcomer)
    noteSession(slot, assistant, newcomer, connection)
    const leave = () => void assistant[Symbol.asyncDispose]()
    if (connection.aborted) leave()
    else connection.addEventListener('abort', leave, { once: true })
    const token = randomUUID()
    joinedOn(call).set(token, assistant)
    return { desk: token, id: assistant.id, address: assistant.address }
  },
  'assistant-mcp': async ({ version, hasChannel = false, ...newcomer }, call) => {
    const { slot, connection: signal, upgrade } = call
    if (upgrade === undefined) throw notRunningFault('MCP needs a running agent')
    const { serveAssistantSocket } = await import('../mcp/assistant-socket.ts')
    const assistant = await (await slot.open()).join(newcomer)
    noteSession(slot, assistant, newcomer, signal)
    const parts = { version, hasChannel, assistant, signal, logger: silentLogger }
    upgrade((socket) =>
      serveAssistantSocket(socket, {
        ...parts,
        clock: call.host.clock,
        network: networkView(call),
      }),
    )
    return { id: assistant.id, address: assistant.address }
  },
  'assistant-call': async ({ desk: token, call: name, given }, call) => {
    const { slot, signal } = call
    if (token === undefined)
      return { value: await callOwner(await (await slot.open()).human(), name, given, signal) }
    const assistant = joinedOn(call).get(token)
    if (assistant === undefined)
      throw parameterFault('this connection has no such desk; join first')
    return { value: await callAssistant(assistant, name, given, signal) }
  },
  'assistant-leases': async ({ processes = [], paths, files = [], ...place }, { host, slot }) => {
    const { leasesOf } = await slot.open()
    const holder = assistantAbove(slot, processes, place.folder)
    const { leasesOn } = await import('../project/reserved-files.ts')
    const parts = { machine: host.fabric.id, clock: host.clock, holder, leasesOf }
    return await leasesOn({ ...place, paths, files }, parts)
  },
  'assistant-news': (wish, { host, slot, signal }) =>
    newsOfSession(slot, wish, { signal, clock: host.clock }),
  'assistant-announced': async (told, { slot }) => {
    noteAnnouncement(slot, told)
    return {}
  },
  'team-list': async (_params, call) => await (await teamOf(call)).list(),
  'team-rename': async ({ name }, call) => {
    await (await teamOf(call)).rename(name)
    return {}
  },
  'team-withdraw': async ({ id }, call) => {
    await (await teamOf(call)).withdraw(id)
    return {}
  },
  'team-invite': async (options, call) => await (await teamOf(call)).invite(options),
  'team-join': async ({ token }, call) =>
    await (await teamOf(call)).join(token, { signal: call.signal }),
  'mcp-tokens': async (_params, call) => ({ tokens: await serviceOf(call).tokens() }),
  'mcp-token-create': async (assistant, call) => await serviceOf(call).createToken(assistant),
  'mcp-token-remove': async ({ name }, call) => ({
    wasThere: await serviceOf(call).removeToken(name),
  }),
}

export const assistantControl = controlOf(
  { ...assistantMethods, ...teamMethods, ...tokenMethods },
  calls,
)

async function teamOf({ slot }: Call): ReturnType<AgentAssistants['team']> {
  return await (await slot.open()).team()
}

function serviceOf({ service }: Call): LocalService {
  if (service !== undefined) return service
  throw notRunningFault()
}
