// The names that a cluster has in a home.

export const clusterFolder = 'cluster'
/** A recovered cluster, until it has taken the place of the old one. */
export const nextFolder = 'cluster-next'
/** The logs from before a recovery or a forced leave. */
export const asideFolder = 'cluster-aside'
/** The log of a Byzantine cluster from a backup. */
export const restoredFolder = 'cluster-until-backup'
/** The clusters that may still count this agent, although it has lost its votes. */
export const leftFile = 'cluster-left.json'
