// What the commands of A2A need of the program that runs them.

import type { AgentConnection, AgentHost, AssistantMethods } from '@myelin/assistants/client'
import {
  type CommandHost,
  type DefineCommand,
  defineCommand,
  type ServiceHost,
} from '@myelin/command'
import type { HttpRules } from '@myelin/transport/http'
import type { forwardRequests } from '../forward-requests.ts'

export interface A2aHost
  extends AgentHost,
    Pick<CommandHost, 'openDaemon'>,
    ServiceHost<Parameters<typeof forwardRequests>[0] & { readonly id: string }> {
  /** What the settings of a home demand of HTTP requests. */
  httpRules(home: string): Promise<HttpRules>
  /** The same for the agent that `runService` has started. */
  agentHttpRules(agent: object): Promise<HttpRules>
  version(): Promise<string>
  isAgentHome(home: string): Promise<boolean>
}

export type Control = AgentConnection<AssistantMethods>

export const defineA2a: DefineCommand<A2aHost> = defineCommand
