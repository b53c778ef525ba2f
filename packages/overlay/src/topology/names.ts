// Hierarchical names such as `org/cluster/agent`. The part before the last slash is the cluster,
// and each prefix stands for all names below it.

/** Returns an empty text for a name without slashes. */
export function clusterOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf('/')))
}
