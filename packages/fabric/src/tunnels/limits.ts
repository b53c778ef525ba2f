// The limits of tunnels.

/** Agents that may forward a tunnel between its two ends. */
export const tunnelHopsMax = 16
/** Tunnels that this agent forwards at once for others, and for one neighbour. */
export const tunnelsCarriedMax = 1024
export const tunnelsOfPeerMax = 128
/** How long the other end has to answer. */
export const tunnelOpenMs = 10_000
/** Neighbours through which one call tries a tunnel. The next call goes on with others. */
export const tunnelTriesMax = 3
/** Destinations for which an agent remembers the neighbours that have refused. */
export const tunnelRefusalsKeptMax = 256
