// The message types by which agents keep up their network. An agent sends them to its peers without
// a program naming any, or because a third agent has asked it to pass something on.

import { matches } from './policy.ts'

/** These tell who is in the mesh, or carry the traffic of its members. */
const meshTypes: readonly string[] = [
  'bundle',
  'mesh-certificate',
  'mesh-gossip',
  'mesh-links',
  'mesh-members',
  'mesh-observe',
  'mesh-punch',
  'mesh-record',
  'mesh-revocations',
  'mesh-routing',
  'mix-*',
  'onion',
  'onion-visit',
  'tunnel',
]
const networkTypes: readonly string[] = [
  ...meshTypes,
  'assistant-roster',
  'cluster-proposal',
  'mesh-*',
]
/** A user opens this stream to one peer, and each share decides who may use it. */
const shareType = 'mesh-share'

/**
 * A peer that gets only what is addressed to it is refused these, whatever its roles allow. So a
 * feature that goes through all connected peers cannot tell it anything by mistake.
 */
export function isNetworkType(type: string): boolean {
  return type !== shareType && networkTypes.some((pattern) => matches(pattern, type))
}

/** An outsider neither sends nor receives these, even if it is trusted. */
export function isMeshType(type: string): boolean {
  return meshTypes.some((pattern) => matches(pattern, type))
}

/** Patterns of roles that give no reason to publish under a topic. */
export function isNetworkPattern(pattern: string): boolean {
  return pattern.startsWith('mesh-') || pattern.startsWith('relay-')
}
