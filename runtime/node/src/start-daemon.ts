// The entry to the daemon, with the agent of `createAgent`.

import { type Daemon, type DaemonOptions, runDaemon } from '@myelin/daemon'
import { createAgent } from './create-agent.ts'

/** Starts the agent. Resolves when it listens. Throws `NODE_DAEMON_RUNS` if one is running in this home. */
export function startDaemon(options: DaemonOptions): Promise<Daemon> {
  return runDaemon(options, createAgent)
}
