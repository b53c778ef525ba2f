// The checks of what is shared or forwarded, for control calls and for stored shares.

import { wholeCheck } from '@myelin/feature'
import { type Check, checks } from '@myelin/wire'
import { descriptionBytesMax, listedMax, nameBytesMax } from '../limits.ts'
import { isShareName } from '../names.ts'

const { optional, listOf, mapOf } = checks

export const text: Check<string> = {
  expects: 'text without a zero byte',
  isOptional: false,
  accepts: (value): value is string => typeof value === 'string' && !value.includes('\0'),
}
export const texts: Check<readonly string[]> = listOf(text, listedMax)
export const name: Check<string> = { expects: 'a name', isOptional: false, accepts: isShareName }

const between = (min: number, max: number): Check<number> => ({
  expects: `a whole number from ${min} to ${max}`,
  isOptional: false,
  accepts: (value): value is number =>
    Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
})
const textsByName = mapOf(text, listedMax, nameBytesMax)
export const changeable = {
  description: optional(checks.text(descriptionBytesMax)),
  connectionsMax: optional(wholeCheck(listedMax)),
}
const offered = {
  name,
  ...changeable,
  peers: texts,
  roles: texts,
  umask: optional(between(0, 0o777)),
  priority: optional(between(-20, 20)),
  authorities: optional(texts),
}
const mcp = { ...offered, roots: optional(texts), tools: optional(texts) }

export const planSchemas = {
  'share-command': { ...mcp, command: texts, environment: textsByName, folder: text },
  'share-url': { ...mcp, url: text, headers: textsByName },
  'share-port': {
    ...offered,
    host: text,
    port: wholeCheck(65_535),
    isAnyLoopback: optional(checks.flag),
  },
  'share-folder': { ...offered, folder: text, quotaBytes: checks.count },
  'share-forward': { peer: text, name, port: checks.count },
}
