// The handlers that answer peers, and never the programs of their own agent.

export const peerHandlers = new WeakSet<object>()

/** Marks a handler of the agent itself, which must not answer in place of a missing program. */
export function forPeersOnly<Handler extends object>(handler: Handler): Handler {
  peerHandlers.add(handler)
  return handler
}
