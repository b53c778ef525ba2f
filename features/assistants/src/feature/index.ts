// AI assistants as a feature of an agent.

import { clusters } from '@myelin/cluster/feature'
import { type Attachment, type Feature, flag, forwardTo, group, integer } from '@myelin/feature'
import type { AssistantsCommandHost } from './client/command-host.ts'
import { isByInvitation } from './colleague-role.ts'
import type { AssistantMethods } from './control/assistant-protocol.ts'
import type { TeamMethods } from './control/team-protocol.ts'
import type { TokenMethods } from './control/token-protocol.ts'
import type { LocalService, LocalServiceDaemon } from './http/local-service.ts'
import type {
  AgentAssistants,
  AssistantsCore,
  RunningAssistants,
} from './machine/agent-assistants.ts'

export type { AgentAssistants }

export interface AssistantMembers {
  /** AI assistants that take part through this agent (docs/guides/coding-agents.md). */
  readonly assistants: AgentAssistants
}

interface Shape {
  readonly attached: { readonly members: AssistantMembers } & Pick<Attachment, 'route'>
  readonly methods: AssistantMethods & TeamMethods & TokenMethods
  readonly core: AssistantsCore
  readonly commandHost: AssistantsCommandHost
  readonly daemon: LocalServiceDaemon
  readonly service: LocalService
}

const databaseName = 'assistants.sqlite'
const tokensName = 'mcp-tokens.json'

const settings = {
  http: group('The HTTP server for the dashboard and for MCP. It answers only this machine.', {
    port: integer(
      'Port of the server. With 0, it starts when it is first needed, on port 7435 if that is free.',
      { default: 0, min: 0, max: 65_535, unit: 'port' },
    ),
  }),
  leases: group('Leases of assistants on files and names.', {
    useCluster: flag(
      'If the agent is in a cluster, confirm a lease only when the cluster has stored it.',
      { default: true },
    ),
  }),
} as const

export const assistants: Feature<RunningAssistants, typeof settings, Shape> = {
  name: 'assistants',
  needs: [clusters],
  settings,
  storedSettings: async (home, place) =>
    (await import('./client/host-network.ts')).hostSettings(home, place),
  variables: ['MYELIN_ASSISTANT', 'MYELIN_CHANNEL', 'MYELIN_CLIENT', 'MYELIN_PROJECT'],
  reservedTypes: [
    'assistant-lease',
    'assistant-letter',
    'assistant-progress',
    'assistant-roster',
    'assistant-team',
  ],
  stores: [
    { path: databaseName, writers: 'own lock', save: 'copy', restore: 'goes on' },
    {
      path: 'assistants.key',
      opensFeature: false,
      writers: 'several',
      save: 'copy',
      restore: 'goes on',
    },
    {
      path: 'team*.json',
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
    {
      path: tokensName,
      opensFeature: false,
      writers: 'own lock',
      save: 'copy',
      restore: 'starts anew',
    },
  ],
  restore: async (restoring) => {
    if (restoring.names.includes(databaseName))
      await (await import('./team/restored-team.ts')).restoreTeam(restoring.folder)
    const { restoreMachine } = await import('./storage/restored-machine.ts')
    return await restoreMachine(restoring, { databaseName, tokensName })
  },
  attach: ({ home }, slot) => ({
    members: { assistants: forwardTo(slot, ['join', 'human', 'team']) },
    route: (to, from, refusers) =>
      slot.running?.route(to, from, refusers) ??
      (from && isByInvitation(home.trust.get(from)) ? 'none' : undefined),
  }),
  open: async (host) => {
    const { useCluster } = host.settings.leases
    const cluster = useCluster ? host.use(clusters).attached.members.cluster : undefined
    return (await import('./machine/agent-assistants.ts')).openAssistants(host, {
      databaseName,
      cluster,
    })
  },
  serve: async (parts) => (await import('./http/local-service.ts')).LocalService.start(parts),
  control: async () => (await import('./control/control-assistants.ts')).assistantControl,
  examine: async (host, environment) =>
    (await import('./connect/connect-health.ts')).examineClients(host, environment),
  commandGroups: { lease: 'Files that assistants have reserved', team: 'Your colleagues' },
  commands: {
    connect: async () => (await import('./commands/connect.ts')).connect,
    mcp: async () => (await import('./commands/mcp.ts')).mcp,
    'lease check': async () => (await import('./commands/lease-check.ts')).leaseCheck,
    'lease guard': async () => (await import('./commands/lease-guard.ts')).leaseGuard,
    'team list': async () => (await import('./commands/team-list.ts')).teamList,
    'team remove': async () => (await import('./commands/team-remove.ts')).teamRemove,
    'team withdraw': async () => (await import('./commands/team-withdraw.ts')).teamWithdraw,
    hook: async () => (await import('./commands/hook.ts')).hook,
    'mcp token': async () => (await import('./commands/mcp-token.ts')).mcpToken,
  },
}
