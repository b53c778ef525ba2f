// Why a connection of HTX ends. Version 1.1 has no codes for its close frame, so those of the proposal 1.2
// are used.

export const htxCloseCodes = {
  inOrder: 0,
  authentication: 2,
  flowControl: 5,
  malformed: 7,
  policy: 9,
} as const

const { authentication, flowControl, malformed, policy } = htxCloseCodes

export const htxFaults = {
  handshake_failed: authentication,
  frame_changed: authentication,
  frame_too_long: malformed,
  frame_too_short: malformed,
  frame_type: malformed,
  frame_stream: malformed,
  frame_content: malformed,
  /** The number of a new stream is one of the other side. */
  stream_parity: malformed,
  stream_ended: malformed,
  streams_too_many: policy,
  window_exceeded: flowControl,
  window_overflow: flowControl,
} as const

export type HtxFault = keyof typeof htxFaults

export interface HtxEnd {
  /** One of `htxCloseCodes`, or what the other side has sent. */
  readonly code: number
  /** What the other side did wrong. Undefined if it has closed the connection itself. */
  readonly fault: HtxFault | undefined
  readonly reason: string
}
