// The checks of what is shared or forwarded, for control calls and for stored shares.

import {
  anyText,
  type Check,
  count,
  custom,
  listOf,
  mapOf,
  oneOf,
  optional,
  positiveCount,
  record,
  text as sizedText,
  where,
  whole,
} from '@myelin/base/check'
import { option } from '@myelin/feature/methods'
import { descriptionBytesMax, listedMax, nameBytesMax } from '../limits.ts'
import { dtypes, isShareName } from '../names.ts'

export const text = where(anyText, (value) => !value.includes('\0'), 'text without a zero byte')
export const texts: Check<readonly string[]> = listOf(text, listedMax)
export const name = custom<string>('a name', isShareName)

const textsByName = mapOf(text, listedMax, nameBytesMax)
export const changeable = {
  description: optional(sizedText(descriptionBytesMax)),
  connectionsMax: optional(whole(1, listedMax)),
}
const rule = { peers: texts, roles: texts }
const carried = { umask: optional(whole(0, 0o777)), priority: optional(whole(-20, 20)) }
const offered = { name, ...changeable, ...rule, ...carried, authorities: optional(texts) }
const mcp = { ...offered, roots: optional(texts), tools: optional(texts) }

export const planSchemas = {
  'share-command': { ...mcp, command: texts, environment: textsByName, folder: text },
  'share-url': { ...mcp, url: text, headers: textsByName },
  'share-port': {
    ...offered,
    host: text,
    port: whole(1, 65_535),
    isAnyLoopback: option,
  },
  'share-folder': { ...offered, folder: text, quotaBytes: count },
  'share-stage': {
    name,
    ...rule,
    ...carried,
    python: text,
    environment: textsByName,
    model: text,
    layers: optional(record({ first: count, last: count })),
    dtype: optional(oneOf(...dtypes)),
    bits: optional(custom<8 | 4>('8 or 4', (bits) => bits === 8 || bits === 4)),
    device: optional(text),
    revision: optional(text),
    threads: optional(whole(1, listedMax)),
    memoryBytesMax: optional(positiveCount),
    weightBytesMax: optional(positiveCount),
    chat: optional(record({ port: whole(0, 65_535), adapters: textsByName, hasNoLayers: option })),
  },
  'share-forward': { peer: text, name, port: count },
}
