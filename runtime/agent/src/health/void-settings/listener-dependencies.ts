// Settings of security that have an effect only on some kinds of addresses.

import type { Configuration } from '../../configuration/config-settings.ts'
import { type Dependency, settingsOf } from './void-setting.ts'

const tlsAddress = /\/(?:tls|wss)(?:\/|$)(?!(?:.*\/)?htx(?:\/|$))/
const siteAddress = /\/htx(?:\/|$)/
const siteOverTcp = /\/tcp\/.*\/htx(?:\/|$)/
const webAddress = /\/(?:wss?|htx)(?:\/|$)/

const lacksListener =
  (pattern: RegExp): Dependency['isVoid'] =>
  ({ listen }, { isServer }) =>
    (isServer || listen.length > 0) && !listen.some((address) => pattern.test(address))
const dialsTls = ({ peers, discovery, relay }: Configuration): boolean =>
  [...peers, ...discovery.bootstrap, ...relay.use].some((address) => tlsAddress.test(address))

const withOtherTls: Omit<Dependency, 'settings'> = {
  kind: 'unprotected',
  isVoid: (c) =>
    c.crypto?.isFips !== true &&
    [...c.listen, ...c.peers].some((one) => siteAddress.test(one) || one.includes('/quic-v1')) &&
    !c.listen.some((one) => tlsAddress.test(one)) &&
    !dialsTls(c),
  reason: 'on addresses with /htx or /quic-v1, and the agent has none with /tls',
  mend: 'remove it, or use an address such as /ip4/0.0.0.0/tcp/8444/tls',
}

export const listenerDependencies: readonly Dependency[] = [
  {
    kind: 'unprotected',
    settings: ['tls.requestCert'],
    // Bundles and the neural network protocol always ask for a certificate.
    isVoid: (c, facts) =>
      lacksListener(tlsAddress)(c, facts) && !c.dtn.requireTls && c.nnp.listen.length === 0,
    reason: 'because the agent listens on no address with /tls, so no caller is asked',
    mend: 'listen on an address such as /ip4/0.0.0.0/tcp/8444/tls, or set certificates.admission to "require"',
  },
  {
    kind: 'unprotected',
    settings: settingsOf('tls', 'certificateFile', 'keyFile'),
    // An agent that does not listen has a certificate for the servers that it calls.
    isVoid: (c) =>
      c.listen.length > 0 &&
      !c.listen.some((one) => tlsAddress.test(one) || siteAddress.test(one)) &&
      !dialsTls(c) &&
      !c.dtn.requireTls,
    reason: 'on callers, because the agent listens on no address with /tls',
    mend: 'listen on an address such as /ip4/0.0.0.0/tcp/8444/tls, or put the server that asks for it into peers',
  },
  {
    kind: 'unprotected',
    settings: ['tls.pins'],
    isVoid: (c) =>
      c.listen.some((one) => tlsAddress.test(one)) &&
      !c.tls.requestCert &&
      c.certificates.admission === 'ignore' &&
      !dialsTls(c),
    reason: 'on callers, because they are not asked for a certificate',
    mend: 'set tls.requestCert to true',
  },
  { ...withOtherTls, settings: settingsOf('tls', 'pins', 'suites') },
  {
    ...withOtherTls,
    settings: ['tls.versionMin'],
    // QUIC always has TLS 1.3.
    isVoid: (c, facts) =>
      [...c.listen, ...c.peers].some((one) => siteOverTcp.test(one)) &&
      withOtherTls.isVoid(c, facts),
  },
  {
    kind: 'unprotected',
    settings: ['tls.suites'],
    isVoid: ({ tls }) => !tls.suites.some((suite) => suite.startsWith('TLS_')),
    reason: 'on TLS 1.3, which keeps all its suites unless the list has one of them',
    mend: 'add a suite such as TLS_AES_256_GCM_SHA384',
  },
  {
    kind: 'unprotected',
    settings: settingsOf('tls', 'caFile', 'systemAuthorities', 'requestCert'),
    isVoid: ({ tls, dtn }) => !tls.rejectUnauthorized && tls.pins.length === 0 && !dtn.requireTls,
    reason: 'because tls.rejectUnauthorized is false, so any certificate passes',
    mend: 'set tls.rejectUnauthorized to true, or set tls.pins',
  },
  {
    kind: 'harmless',
    settings: ['websocket.origins'],
    isVoid: lacksListener(/\/wss?(?:\/|$)(?!htx)/),
    reason: 'because the agent listens on no WebSocket address',
    mend: 'listen on an address such as ws://127.0.0.1:4001',
  },
  {
    kind: 'harmless',
    settings: ['quic.requireCookie'],
    isVoid: lacksListener(/\/quic-v1/),
    reason: 'because the agent listens on no QUIC address',
    mend: 'listen on an address such as /ip4/0.0.0.0/udp/4001/quic-v1',
  },
  {
    kind: 'harmless',
    settings: ['access.balancers'],
    isVoid: (c, facts) => lacksListener(/\/tcp\//)(c, facts) && c.nnp.listen.length === 0,
    reason: 'because the agent listens on no TCP address',
    mend: 'listen on an address such as /ip4/0.0.0.0/tcp/4001',
  },
  {
    kind: 'harmless',
    settings: ['access.trustedProxies'],
    isVoid: (c, facts) => lacksListener(webAddress)(c, facts) && c.metrics.port === 0,
    reason: 'because the agent listens on no WebSocket address',
    mend: 'listen on an address such as ws://127.0.0.1:4001; for a proxy of TCP, set access.balancers',
  },
  {
    kind: 'unprotected',
    settings: settingsOf('htx', 'site', 'name', 'port', 'acme'),
    isVoid: lacksListener(siteAddress),
    reason: 'because the agent listens on no address with /htx',
    mend: 'listen on an address such as /ip4/0.0.0.0/tcp/443/htx',
  },
  {
    kind: 'unprotected',
    settings: ['htx.acme'],
    isVoid: ({ listen }) =>
      listen.some((one) => siteAddress.test(one)) &&
      !listen.some((one) => /\/tcp\/\d+(?:\/tls|\/tls\/ws|\/wss)?\/htx/.test(one)),
    reason: 'because no listener of the site does TLS over TCP itself',
    mend: 'remove it, or listen on an address such as /ip4/0.0.0.0/tcp/443/htx',
  },
  {
    kind: 'harmless',
    settings: settingsOf('metrics', 'allow', 'names', 'host'),
    isVoid: ({ metrics }) => metrics.port === 0,
    reason: 'because no metrics are served',
    mend: 'set metrics.port',
  },
]
