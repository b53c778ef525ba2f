// Settings of security of optional parts, which have an effect only while that part is on.

import { type Dependency, settingsOf } from './void-setting.ts'

/** The mail of a command waits for the agent of its home. */
const hasNoMixes: Dependency['isVoid'] = ({ mesh, mix }, { isCommand }) =>
  !isCommand && !(mesh.isOn && mesh.view === 'full' && mix.isOn)
const mixFix = 'start with "myelin up --mesh", and keep mix.isOn true and mesh.view "full"'

export const featureDependencies: readonly Dependency[] = [
  {
    kind: 'unprotected',
    settings: ['mix.mode'],
    // Strict mail waits for mixes, and the outbox says so.
    isVoid: (c, facts) => c.mix.mode === 'balanced' && hasNoMixes(c, facts),
    reason: 'because the agent has no part in mixes, so no mail can take them',
    mend: mixFix,
  },
  {
    kind: 'unprotected',
    settings: ['mix.coverMs'],
    isVoid: hasNoMixes,
    reason: 'because the agent has no part in mixes, so it sends no cover traffic',
    mend: mixFix,
  },
  {
    kind: 'harmless',
    settings: settingsOf(
      'mix',
      ...['authorities', 'listed', 'delayMs', 'keyExchange', 'drawsDelays', 'peerRate'],
    ),
    isVoid: hasNoMixes,
    reason: 'because the agent has no part in mixes',
    mend: mixFix,
  },
  {
    kind: 'harmless',
    settings: settingsOf('onion', 'hops', 'delayMs', 'rotateMs', 'rotateBytes'),
    isVoid: ({ mesh }) => !mesh.isOn,
    reason: 'because onion routes need a mesh',
    mend: 'set mesh.isOn to true, or start with: myelin up --mesh',
  },
  {
    kind: 'harmless',
    settings: settingsOf('htx', 'acmeEmail', 'acmePort'),
    isVoid: ({ htx }) => htx.acme === undefined,
    reason: 'because no certificate is ordered',
    mend: 'set htx.acme',
  },
  {
    kind: 'harmless',
    settings: ['htx.browser'],
    isVoid: ({ htx }) => htx.templateFile !== undefined,
    reason: 'because htx.templateFile replaces it',
    mend: 'remove one of the two',
  },
  {
    kind: 'unprotected',
    settings: ['htx.ech'],
    isVoid: ({ htx }) => htx.browser === 'none' && htx.templateFile === undefined,
    reason: 'because the TLS of Node.js sends the name of a site in the clear',
    mend: 'set htx.browser to a browser',
  },
  {
    kind: 'harmless',
    settings: ['dtn.requireTls'],
    isVoid: ({ dtn, bitchat }) => !dtn.isOn && bitchat.radios.length === 0,
    reason: 'because the agent exchanges no bundles',
    mend: 'set dtn.isOn to true',
  },
  {
    kind: 'harmless',
    settings: settingsOf('libp2p', 'plainNoise', 'mlDsaKey'),
    isVoid: ({ libp2p }) => !libp2p.isOn,
    reason: 'because the agent runs no libp2p node',
    mend: 'set libp2p.isOn to true',
  },
  {
    kind: 'harmless',
    settings: ['libp2p.relayFor'],
    isVoid: ({ libp2p }) => !libp2p.isOn || !libp2p.serveRelay,
    reason: 'because the agent is no libp2p relay',
    mend: 'set libp2p.isOn and libp2p.serveRelay to true',
  },
  {
    kind: 'harmless',
    settings: settingsOf('relay', 'engineUser', 'enginePasswordFile'),
    isVoid: ({ relay }) => relay.engine === undefined,
    reason: 'because no broker keeps mail for the agent',
    mend: 'set relay.engine',
  },
  {
    kind: 'harmless',
    settings: ['topics.keyFile'],
    isVoid: ({ topics }) => topics.broker === undefined,
    reason: 'because it seals only topics in a broker',
    mend: 'set topics.broker',
  },
]
