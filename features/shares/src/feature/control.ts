// The control methods behind the commands of shares. They start programs and read files, so no
// program at the door may call them.

import { type FeatureControl, wholeCheck } from '@myelin/feature'
import { type Check, checks } from '@myelin/wire'
import { descriptionBytesMax, listedMax, nameBytesMax } from '../limits.ts'
import { isShareName } from '../names.ts'
import type { ShareCall, ShareMethods } from './control-calls.ts'

export type { ShareMethods }

const { optional, listOf, mapOf } = checks
const text: Check<string> = {
  expects: 'text without a zero byte',
  isOptional: false,
  accepts: (value): value is string => typeof value === 'string' && !value.includes('\0'),
}
const texts = listOf(text, listedMax)
const textsByName = mapOf(text, listedMax, nameBytesMax)
const name: Check<string> = { expects: 'a name', isOptional: false, accepts: isShareName }
const offered = {
  name,
  description: optional(checks.text(descriptionBytesMax)),
  peers: texts,
  roles: texts,
  connectionsMax: optional(wholeCheck(listedMax)),
}
const mcp = { ...offered, roots: optional(texts), tools: optional(texts) }

const schemas = {
  'share-command': { ...mcp, command: texts, environment: textsByName, folder: text },
  'share-url': { ...mcp, url: text, headers: textsByName },
  'share-port': { ...offered, host: text, port: wholeCheck(65_535) },
  'share-folder': { ...offered, folder: text, quotaBytes: checks.count },
  'share-connect': { peer: text, name },
  'share-forward': { peer: text, name, port: checks.count },
  'share-send': {
    peer: text,
    name,
    path: text,
    links: optional(checks.oneOf('keep', 'follow', 'skip')),
    exclude: optional(texts),
  },
  'share-offers': { peer: text },
}

/** Every daemon loads the schemas, but only one that is asked loads the rest. */
const lateCall = (method: keyof ShareMethods) => async (params: never, call: ShareCall) =>
  await (await import('./control-calls.ts')).shareCalls[method](params, call)

export const shareControl: FeatureControl<ShareMethods, ShareCall> = {
  schemas,
  calls: Object.fromEntries(
    Object.keys(schemas).map((method) => [method, lateCall(method as keyof ShareMethods)]),
  ) as never,
}
