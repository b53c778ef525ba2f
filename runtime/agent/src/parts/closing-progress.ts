// Tells whoever waits for the end of an agent in another process or thread that it still sends.

import { progressBytesPerSecondMin } from '@myelin/base/progress'
import { systemClock } from '@myelin/base/system'
import type { NodeAgent } from './node-agent.ts'

/** How long to wait after a report. It covers an outage, which a closing session waits out. */
export const afterSendingMs = 40_000
const sendingMs = 5000

/** Call it when the agent begins to close. */
export function reportSending(agent: NodeAgent, report: () => void): void {
  const before = agent.stats().traffic.bytesSent
  systemClock.setTimer(sendingMs, () => {
    const { traffic, sessions } = agent.stats()
    if (traffic.bytesSent - before >= (progressBytesPerSecondMin * sendingMs) / 1000) report()
    if (sessions.open > 0) reportSending(agent, report)
  })
}
