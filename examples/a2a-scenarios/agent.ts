// Runs the agent of the scenarios. The argument is the port.

import { silentLogger } from 'myelin/base'
import { systemClock as clock } from 'myelin/base/system'
import { type A2aHttpServer, serveA2a } from 'myelin/gateway/a2a'
import { scenarioWorker } from './scenarios.ts'

export function openScenarios(port: number): Promise<A2aHttpServer> {
  const card = {
    name: 'Scenarios',
    description: 'Acts as the compatibility kit of A2A asks for.',
    version: '1.0.0',
    skills: [{ id: 'scenarios', name: 'Scenarios', description: 'One for each message id.' }],
    inputModes: ['text/*', 'application/json'],
    outputModes: ['text/plain', 'application/json'],
    capabilities: { pushNotifications: true },
  }
  const agents = [{ path: '', card, worker: scenarioWorker }]
  // The kit listens for notifications on this machine.
  const hooks = { allowed: ['127.0.0.1', 'localhost'] }
  // It sends no token, and the scenarios have no effect, so everyone may call.
  return serveA2a({ port, agents, clock, logger: silentLogger, hooks, callerOf: () => 'kit' })
}

if (import.meta.main) {
  const port = Number(process.argv[2] ?? 9999)
  const server = await openScenarios(port)
  console.log(`listening on ${server.url}`)
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void server[Symbol.asyncDispose]())
}
