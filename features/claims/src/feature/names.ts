// The names that claims have on the wire and in a home.

export const claimType = 'cluster-claim'
export const claimsFolder = 'claims'
/** In `claimsFolder`: what kind of register it is, what it took over, and what this member leaves. */
export const kindFile = 'cluster.json'
export const inheritedFile = 'inherited.json'
export const handoverFile = 'handover.json'
/** Copies for the members of successors, who may need them after this agent has gone on or left. */
export const handoversFolder = 'claims-handovers'
/** The register before the present one. */
export const endedFolder = 'claims-ended'
/** The registers in which this agent has ever voted. Unlike the votes, it is in backups. */
export const joinedFile = 'claims-joined.json'
