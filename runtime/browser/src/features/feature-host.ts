// What the features of Node.js's agents expect, made of the parts of a page. It also adds what the module
// for pages leaves out and they need: AES-GCM, and the stacks of `using`.

import { systemRandom as random } from '@myelin/base/system'
import { aeads } from '@myelin/crypto/browser'
import { Fabric } from '@myelin/fabric'
import type { FeatureHost } from '@myelin/feature'
import { gcm } from '@noble/ciphers/aes.js'
import type { PageParts } from '../create-agent.ts'
import { BrowserError } from '../errors.ts'
import { Stack } from './stack.ts'

export function featureHost({ fabric, home, clock, guard, judge, logger }: PageParts): FeatureHost {
  // Under a second URL, a page loads the main module again, with classes and ciphers of its own.
  if (!(fabric instanceof Fabric)) {
    const message =
      'the agent and its features come from two copies of Myelin; import createAgent from the browser.mjs in the folder of the features'
    throw new BrowserError('BROWSER_UNSUPPORTED', message, { kind: 'usage' })
  }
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
