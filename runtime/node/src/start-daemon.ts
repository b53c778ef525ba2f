// The entry to the daemon, with the agent of `createAgent`.

import { createAgent } from './create-agent.ts'
import { type Daemon, type DaemonOptions, runDaemon } from './daemon/daemon.ts'

/** Starts the agent. Resolves when it listens. Throws `NODE_DAEMON_RUNS` if one is running in this home. */
export function startDaemon(options: DaemonOptions): Promise<Daemon> {
  return runDaemon(options, createAgent)
}
