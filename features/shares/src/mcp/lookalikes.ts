// Finds keys that a server could take for one that the share checks. Go ignores case, Pydantic also takes
// `input_responses` and `meta`, and C stops at a zero byte. Pure.

import { type Fields, fieldsAt, type Message, metaKeys } from './messages.ts'

const checkedKeys: readonly (readonly [path: readonly string[], keys: readonly string[]])[] = [
  [[], ['jsonrpc', 'id', 'method', 'params', 'result', 'error']],
  [['params'], ['name', '_meta', 'capabilities', 'inputResponses', 'taskId', 'notifications']],
  [['params', 'capabilities'], ['roots']],
  [['params', 'notifications'], ['taskIds']],
  [
    ['params', '_meta'],
    [metaKeys.capabilities, metaKeys.task],
  ],
  [['params', '_meta', metaKeys.capabilities], ['roots']],
  [['params', '_meta', metaKeys.task], ['taskId']],
]
const places = checkedKeys.map(([path, keys]) => ({ path, keys, folded: keys.map(fold) }))

/** Returns the key that another one resembles. */
export function imitatedKey(message: Message): string | undefined {
  for (const { path, keys, folded } of places)
    for (const key in fieldsAt(message, ...path)) {
      if (key === '__proto__') return keys[0]
      const meant = keys.includes(key) ? undefined : keys[folded.indexOf(fold(key))]
      if (meant !== undefined) return meant
    }
  return undefined
}

export function hasKeyLike(fields: Fields, key: string): boolean {
  return Object.keys(fields).some((found) => found === '__proto__' || fold(found) === key)
}

function fold(key: string): string {
  return key
    .normalize('NFKD')
    .toUpperCase()
    .toLowerCase()
    .replace(/\0.*|[^a-z0-9]/gs, '')
}
