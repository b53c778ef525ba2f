// What sessions add to the payloads that simulations count. Each figure is for both directions of one
// session together, with the headers of IPv4 and TCP, in packets of at most 1,500 bytes.
//
// `npm run -s bench -- mesh --only "whole agents, sessions"` measures them, and compares them with
// these. One agent calls eight others over TCP, all with mesh passes and the default settings.
// The bytes are those of the interface in a network namespace of their own.

export interface SessionCosts {
  /** The first session of two agents: TCP's handshake, ours, and what agents exchange on connecting. */
  readonly fullHandshakeBytes: number
  /** The same for a later session, which a ticket resumes. */
  readonly resumedHandshakeBytes: number
  /** The goodbye of the session, and that of TCP. */
  readonly closeBytes: number
  /**
   * Added to a message that travels alone, with TCP's acknowledgement. An answer that follows at once
   * carries that acknowledgement, which saves 52 of these bytes.
   */
  readonly messageBytes: number
  /**
   * The heartbeats of a session without messages. One end pings every 30 s, or both if their timers
   * fire together, so runs give between 15 and 26.
   */
  readonly restingBytesPerSecond: number
}

export const sessionCosts: SessionCosts = {
  fullHandshakeBytes: 8100,
  resumedHandshakeBytes: 2500,
  closeBytes: 290,
  messageBytes: 146,
  restingBytesPerSecond: 20,
}

/** A packet has room for so many bytes, and each further one has these headers. */
const packet = { payloadBytes: 1448, headerBytes: 52 } as const

/** The bytes on the wire for one message in an open session. */
export function wireBytesOf(payloadBytes: number): number {
  const furtherPackets = Math.floor(payloadBytes / packet.payloadBytes)
  return payloadBytes + sessionCosts.messageBytes + furtherPackets * packet.headerBytes
}
