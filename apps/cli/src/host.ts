// What this program does for the commands of features. A command that needs more than `CommandHost` declares that
// in its own package, and gets it here.

import type { BuiltInFeature, PartsOf } from '@myelin/agent/features'
import { ownVersion } from '@myelin/base'
import type { AgentCalls, AgentChoice, CommandHost, MethodTypes } from '@myelin/command'
import { callAgent, homeSocket, openCall } from '@myelin/daemon/control/call'
import { userFolder } from '@myelin/home'
import type { AgentSettings } from './agent/agent-home.ts'

export type CliHost = CommandHost & PartsOf<BuiltInFeature, 'commandHost'>

export function cliHost(environment: Readonly<Record<string, string | undefined>>): CliHost {
  /** Each choice is read once, so that its passphrase and its warnings do not come twice. */
  const loaded = new WeakMap<AgentChoice, Promise<AgentSettings>>()
  const load = async (options: AgentChoice) => {
    const request = { options, environment }
    if (options.callsPeer) await (await import('./agent/first-agent.ts')).createFirstAgent(request)
    return await (await import('./agent/agent-home.ts')).loadAgentSettings(request)
  }
  const settingsOf = async (options: AgentChoice) => {
    const settings = loaded.get(options) ?? load(options)
    loaded.set(options, settings)
    return await settings
  }
  const opener =
    (way: 'openCallerControl' | 'openDaemonControl') =>
    async <Methods extends MethodTypes<Methods>>(options: AgentChoice) => {
      const { openNamedDaemon } = await import('./agent/named-daemon.ts')
      const control: unknown =
        (await openNamedDaemon({ options, environment })) ??
        (await (await import('./agent/agent-control.ts'))[way](await settingsOf(options)))
      // The agent checks each call against the methods that its features declare.
      return control as AgentCalls<Methods>
    }
  return {
    openAgent: opener('openCallerControl'),
    openDaemon: opener('openDaemonControl'),
    givenSetting: async (options, name) => (await settingsOf(options)).given?.(name),
    messageBytesMax: async (options) =>
      (await settingsOf(options)).configuration.limits.messageBytesMax,
    httpRules: async (home) =>
      (await import('./configuration/command-http.ts')).commandHttpRules({ home, environment }),
    agentHttpRules: async (agent) =>
      (await import('@myelin/agent/dial-check')).httpRules(Reflect.get(agent, 'configuration')),
    userFolder,
    homeSocket,
    homeOf: async (options) => (await settingsOf(options)).home,
    callsOf: async (agent) =>
      (await (await import('./agent/agent-control.ts')).ownControl(agent as never)) as never,
    isAgentHome: async (home) => (await import('@myelin/node')).isAgentHome(home),
    connectAgent: async (home) =>
      (await (await import('@myelin/daemon/control')).connectControl(home)) as never,
    callAgent: callAgent as never,
    openCall,
    stopAgent: async (home) =>
      (await import('./running/stop-agent.ts')).stopAgent(home, new AbortController().signal),
    version: async () => ownVersion(),
    readAddresses: async (setting, written) =>
      (await import('./configuration/configuration.ts')).readListSetting(setting, written),
    meshKey: async () => (await import('./agent/user-mesh-key.ts')).ownMeshKey(),
    useMeshKey: async (text) => (await import('./agent/user-mesh-key.ts')).useMeshKey(text),
    createAgent: async (options, use) =>
      await (await import('./agent/task-agent.ts')).createTaskAgent(options, environment, use),
    listenForOwner: async (agent, path, logger) =>
      await (await import('./door/owner-door.ts')).listenForOwner(agent as never, path, logger),
    keepHeapRoomy: async (memoryBytesMax) =>
      (await import('./agent/process-tuning.ts')).keepHeapRoomyIfAllowed(memoryBytesMax),
    tuneProcess: async (options) =>
      (await import('./agent/process-tuning.ts')).tuneProcess(await settingsOf(options)),
    shareProgress: async (agent, status) =>
      await (await import('@myelin/node')).shareProgress(agent, status),
    serveDashboard: async (home) =>
      await (await import('./agent/dashboard-agent.ts')).serveDashboard(home),
    stderrLogger: async () => {
      const { createLogger, streamSink } = await import('@myelin/node')
      return createLogger({ level: 'warn', format: 'pretty', sink: streamSink(process.stderr) })
    },
    runService: async (context, start) =>
      (await import('./agent/service-agent.ts')).runService(context, start),
    warningLogger: async (output) =>
      (await import('./agent/service-agent.ts')).warningLogger(output, environment),
  }
}
