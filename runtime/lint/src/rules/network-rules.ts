// Rules about what an agent exposes to the network, and what it sends there in the clear.

import { parseNetwork } from '@myelin/guard'
import { balancerPrefixBitsMin, datagramBytes } from '../model/limits.ts'
import type { Severity } from '../model/results.ts'
import type { Judge, Rule } from '../model/rule.ts'

export const networkRules: readonly Rule[] = [
  {
    id: 'metrics-exposed',
    severity: 'warning',
    summary: 'Metrics, which have no password, are served to every network.',
    mend: 'List the networks of your monitoring in metrics.allow.',
    judges: [
      ({ settings: { metrics }, launch, saw }) => {
        if (metrics.port === 0 || isLoopback(metrics.host)) return undefined
        if (metrics.allow.length > 0 && !metrics.allow.some(isEverything)) return undefined
        if (launch?.isFenced?.(metrics.port)) return void saw('a NetworkPolicy limits the port')
        const message = `Every machine that reaches port ${metrics.port} can read the metrics.`
        return { setting: 'metrics.host', message }
      },
    ],
  },
  {
    id: 'allow-everything',
    severity: 'warning',
    summary: 'A list of allowed networks contains all addresses.',
    mend: 'Remove the network with the prefix /0.',
    judges: [
      ({ rules, policyPlaceOf }) =>
        rules().networks.allow.some(isEverything) && {
          setting: 'access.allow',
          place: policyPlaceOf?.(['networks', 'allow']),
          message: 'The list of allowed networks admits every address of IPv4 or IPv6.',
        },
    ],
  },
  {
    id: 'balancers-too-wide',
    severity: 'critical',
    summary: 'A range that is wider than any private network may speak for other addresses.',
    mend: 'List only the networks of your load balancers and web servers.',
    judges: [
      ({ settings }) =>
        settings.access.balancers.some(isWide) && {
          setting: 'access.balancers',
          message: 'Strangers can claim any address, and so evade lists and rates of networks.',
        },
      ({ settings }) =>
        settings.access.trustedProxies.some(isWide) && {
          setting: 'access.trustedProxies',
          message: 'Strangers can claim any address in X-Forwarded-For.',
        },
    ],
  },
  {
    id: 'cleartext-service',
    severity: 'critical',
    summary: 'A key server, broker or collector on another machine is called without TLS.',
    mend: 'Use https://, tls:// or rediss://.',
    judges: [
      cleartext('keys.address', 'critical', 'The token that lets this agent sign travels'),
      cleartext('relay.engine', 'warning', 'The login at the broker travels'),
      cleartext('jobs.at', 'warning', 'The login at the broker travels'),
      cleartext('traces.url', 'warning', 'Traces travel'),
    ],
  },
  {
    id: 'cleartext-origin',
    severity: 'warning',
    summary: 'A web page that is served without TLS may connect.',
    mend: 'Serve the page over HTTPS.',
    judges: [
      ({ settings }) =>
        settings.websocket.origins.some(isCleartext) && {
          setting: 'websocket.origins',
          message: 'Any machine on the way can change such a page, and then use its agent.',
        },
    ],
  },
  {
    id: 'bundles-without-tls',
    severity: 'warning',
    summary: 'Bundles are taken from the network without TLS.',
    mend: 'Set dtn.requireTls.',
    judges: [
      ({ settings: { dtn } }) =>
        dtn.listen.some(isReachable) &&
        !dtn.requireTls && {
          setting: 'dtn.listen',
          message: 'A node needs no certificate to fill the store of bundles.',
        },
    ],
  },
  {
    id: 'open-relay',
    severity: 'warning',
    summary: 'The agent relays libp2p connections for strangers.',
    mend: 'Set libp2p.relayFor to trusted.',
    judges: [
      ({ settings: { libp2p } }) =>
        libp2p.serveRelay &&
        libp2p.isOn &&
        libp2p.relayFor === 'everybody' && {
          setting: 'libp2p.serveRelay',
          message: 'Every libp2p peer can send its traffic through this agent.',
        },
    ],
  },
  {
    id: 'fragmentation',
    severity: 'error',
    summary: `Datagrams are limited to less than ${datagramBytes.min} bytes, or may have more than ${datagramBytes.max}.`,
    mend: 'Remove the setting.',
    judges: [
      ({ settings }) => {
        const [setting, bytes] = ['udp.datagramBytesMax', settings.udp.datagramBytesMax]
        if (bytes < datagramBytes.min)
          return { setting, message: `Datagrams of peers above ${bytes} bytes are dropped.` }
        const message = `A datagram of ${bytes} bytes is split on Ethernet, and many routers drop the parts.`
        return bytes > datagramBytes.max && { setting, severity: 'warning', message }
      },
    ],
  },
]

/** Whether other machines can connect to a multiaddr that an agent listens on. */
export function isReachable(address: string): boolean {
  const [, kind = '', host = ''] = address.split('/')
  return /^(?:ip|dns)/.test(kind) && !isLoopback(host)
}

function cleartext(setting: string, severity: Severity, what: string): Judge {
  return ({ lookUp }) =>
    isCleartext(String(lookUp(setting))) && { setting, severity, message: `${what} unencrypted.` }
}

export function isCleartext(url: string): boolean {
  const host = /^(?:http|nats|redis):\/\/(?:[^/]*@)?(\[[^\]]*\]|[^:/]*)/i.exec(url)?.[1]
  return host !== undefined && !isLoopback(host.replace(/^\[|\]$/g, ''))
}

function isLoopback(host: string): boolean {
  const parsed = parseNetwork(host)
  if (!parsed.ok) return /^localhost\.?$/i.test(host)
  const { address } = parsed.value
  if (address.length === 4) return address[0] === 127
  return address.every((byte, at) => byte === (at === 15 ? 1 : 0))
}

function isEverything(network: string): boolean {
  const parsed = parseNetwork(network)
  return parsed.ok && parsed.value.bits === 0
}

function isWide(network: string): boolean {
  const parsed = parseNetwork(network)
  if (!parsed.ok) return false
  return parsed.value.bits < balancerPrefixBitsMin[parsed.value.address.length === 4 ? 4 : 16]
}
