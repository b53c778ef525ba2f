// The limits of topologies.

/** Up to this number of members, all members of a mesh are linked to each other. */
export const meshWholeMax = 16
/** Different positions up to which members are linked by their distances. The work is their square. */
export const positionsMax = 2048
/** Positions count as one if they round to the same in this grid, which has steps of 6 cm. */
export const spotsPerRadius = 1e8
/** Children of each member in a tree without hierarchical names. */
export const treeChildren = 4
/** How many agents may forward a stream between its two ends. */
export const hopsMax = 16
