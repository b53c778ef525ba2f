// The control methods behind the commands of shares. They start programs and read files, so no
// program at the door may call them.

import type { FeatureControl } from '@myelin/feature'
import { type Check, checks } from '@myelin/wire'
import type { Confinement } from '../surroundings.ts'
import type { ShareMethods } from './control-calls.ts'
import { changeable, name, planSchemas, text, texts } from './plan-schemas.ts'
import type { ShareCall } from './share-call.ts'

export type { ShareMethods }

const { optional } = checks
const confinement: Check<Confinement> = {
  expects: 'texts and numbers by name',
  isOptional: false,
  accepts: (value): value is Confinement =>
    Object(value) === value &&
    Object.values(Object(value)).every((one) => ['string', 'number'].includes(typeof one)),
}
const asking = { store: optional(checks.flag), confinement: optional(confinement) }

const schemas = {
  'share-command': { ...planSchemas['share-command'], ...asking },
  'share-url': { ...planSchemas['share-url'], ...asking },
  'share-port': { ...planSchemas['share-port'], ...asking },
  'share-folder': { ...planSchemas['share-folder'], ...asking },
  'share-forward': { ...planSchemas['share-forward'], ...asking },
  'share-list': { share: optional(text) },
  'share-change': {
    share: text,
    ...changeable,
    addedPeers: texts,
    droppedPeers: texts,
    addedRoles: texts,
    droppedRoles: texts,
    isPaused: optional(checks.flag),
  },
  'share-remove': { share: text },
  'share-connect': { peer: text, name },
  'share-send': {
    peer: text,
    name,
    path: text,
    links: optional(checks.oneOf('keep', 'follow', 'skip')),
    exclude: optional(texts),
    allowsSecrets: optional(checks.flag),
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
