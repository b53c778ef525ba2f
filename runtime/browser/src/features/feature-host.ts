// What the features of Node.js's agents expect, made of the parts of a page. It also adds what the module
// for pages leaves out and they need: AES-GCM, and the stacks of `using`.

import { systemRandom as random } from '@myelin/base/system'
import { aeads } from '@myelin/crypto/browser'
import type { FeatureHost } from '@myelin/feature'
import { gcm } from '@noble/ciphers/aes.js'
import { requireOneCopy } from '../errors.ts'
import type { PageParts } from '../page-feature.ts'
import { Stack } from './stack.ts'

export function featureHost({ fabric, home, clock, guard, judge, logger }: PageParts): FeatureHost {
  requireOneCopy(fabric.types)
  Object.assign(aeads, { 'aes-128-gcm': gcm, 'aes-256-gcm': gcm })
  for (const name of ['DisposableStack', 'AsyncDisposableStack'])
    if (!(name in globalThis)) Reflect.set(globalThis, name, Stack)
  const { keys, store, trust } = home
  const host: Omit<FeatureHost, 'metrics'> = {
    fabric,
    guard,
    clock,
    random,
    logger,
    settings: {},
    core: {},
    home: { keys, store, trust, path: undefined, passphrase: undefined, isNew: false },
    judge: {
      of: (agent) => judge.of(agent),
      gateOf: (agent) => judge.gateOf(agent),
      awaitsSession: () => false,
      isShut: (agent) => guard.isBlocked(agent),
    },
    handle: (type, handler) => void fabric.handle(type, handler as never),
  }
  // Neither groups nor vaults count anything.
  return host as FeatureHost
}
