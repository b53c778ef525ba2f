// The message types by which agents keep up their network. An agent sends them to its peers without
// a program naming any, or because a third agent has asked it to pass something on.

/**
 * A peer that gets only what is addressed to it is refused these, whatever its roles allow. So a
 * feature that goes through all connected peers cannot tell it anything by mistake.
 */
export const networkTypes: readonly string[] = [
  'assistant-roster',
  'bundle',
  'cluster-proposal',
  'mesh-*',
  'mix-*',
  'onion',
  'onion-visit',
  'tunnel',
]

/** Patterns of roles that give no reason to publish under a topic. */
export function isNetworkPattern(pattern: string): boolean {
  return pattern.startsWith('mesh-') || pattern.startsWith('relay-')
}
