// The message and stream types of an agent's own features. Many features register theirs only when
// they are first used, so the registry cannot tell which names are free.

/** Types that programs at the door, the control socket or a bridge can neither send nor receive. */
export const featureTypes: ReadonlySet<string> = new Set([
  'assistant-lease',
  'assistant-letter',
  'assistant-progress',
  'assistant-roster',
  'bundle',
  'cluster-claim',
  'cluster-frame',
  'cluster-proposal',
  'cluster-vote',
  'group-frame',
  'mesh-certificate',
  'mesh-gossip',
  'mesh-links',
  'mesh-members',
  'mesh-observe',
  'mesh-punch',
  'mesh-record',
  'mix-delays',
  'mix-list',
  'mix-packet',
  'mixed-mail',
  'onion',
  'onion-peer',
  'relay-certificate',
  'relay-keep',
  'relay-mail',
  'relay-record',
  'tunnel',
  'vault-invitation',
  'vault-parcel',
  'vault-question',
])

/** Why a program cannot use one of the `featureTypes`. */
export function featureTypeProblem(type: string): string {
  return `the type "${type}" belongs to the agent itself; choose another name`
}
