// What agents call shares and their stream.

/** The built-in roles of a swarm allow `mesh-*`. Each share then decides for itself. */
export const streamType = 'mesh-share'

/** The folder of stored shares in the home. */
export const storeName = 'myelin-shares'

export const shareKinds = ['mcp', 'port', 'files'] as const
export type ShareKind = (typeof shareKinds)[number]

export function isShareName(name: unknown): name is string {
  return typeof name === 'string' && /^[A-Za-z0-9][\w.-]{0,63}$/.test(name)
}
