// What agents call shares and their stream.

/** The built-in roles of a swarm allow `mesh-*`. Each share then decides for itself. */
export const streamType = 'mesh-share'

/** The folder of stored shares in the home. */
export const storeName = 'myelin-shares'

/** In the home. The Python process of a chat server reads `keys`. */
export const chatFiles = {
  keys: 'chat-keys.json',
  ownerKey: 'chat-owner.key',
  usage: 'token-usage.json',
} as const

export const shareKinds = ['mcp', 'port', 'files'] as const
export type ShareKind = (typeof shareKinds)[number]

/** How the message type of each stage of a language model begins. */
export const stageType = 'module-forward-layers-'
/** Among the roles of a stage, it stands for all that the policy lets call a stage. */
export const everyRole = '*'
export const dtypes = ['float32', 'bfloat16', 'float16'] as const

export function roleText(role: string): string {
  return role === everyRole ? 'all whose roles permit it' : `the role ${role}`
}

export function isShareName(name: unknown): name is string {
  return typeof name === 'string' && /^[A-Za-z0-9][\w.-]{0,63}$/.test(name)
}
