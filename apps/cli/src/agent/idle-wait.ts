// An agent that lives for one command listens nowhere, so some waits can never end. Node.js would then stop with a
// warning about an unsettled await.

import { NodeError } from '@myelin/feature'

function endlessWait(up: string): NodeError {
  const message = `this cannot finish while the agent is not running; start it with: ${up}`
  return new NodeError('NODE_DAEMON_ABSENT', message, { kind: 'usage' })
}

/** Rejects with `NODE_DAEMON_ABSENT` if the process has nothing left that could settle the work. `up` starts the agent. */
export async function unlessEndless<Value>(work: Promise<Value>, up: string): Promise<Value> {
  const idle = Promise.withResolvers<never>()
  // In a task of its own, so that Node.js announces the next idle moment, too.
  const onIdle = () => void setImmediate(() => idle.reject(endlessWait(up)))
  process.once('beforeExit', onIdle)
  try {
    return await Promise.race([work, idle.promise])
  } finally {
    process.off('beforeExit', onIdle)
  }
}
