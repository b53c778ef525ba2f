// Lists and rates of networks, where the agent does not see the addresses of its callers.

import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { isNearAddress } from '@myelin/fabric'
import { addressList, announcesWebServer } from '@myelin/transport/web-callers'
import type { Configuration } from '../../configuration/config-settings.ts'
import type { SettingFacts, VoidSetting } from './void-setting.ts'

const webAddress = /\/wss?(?:\/|$)/
const plainTcpAddress = /\/tcp\/\d+(?:\/tls)?$/
const isLocal = (address: string): boolean => /^\/(?:unix\/|ip4\/127\.|ip6\/::1\/)/.test(address)

export async function voidByUnknownCallers(facts: SettingFacts): Promise<VoidSetting[]> {
  const { configuration, rules, seenProxy } = facts
  const { allow, deny } = rules.networks
  const named = (settings: Readonly<Record<string, boolean>>): string[] =>
    Object.keys(settings).filter((setting) => settings[setting])
  const lists = named({ 'access.allow': allow.length > 0, 'access.deny': deny.length > 0 })
  const byAddress = named({
    'rates.networkMessagesPerSecond': Object.keys(rules.networkRates).length > 0,
    'access.cedarFile': await asksForAddress(configuration.access.cedarFile),
  })
  const found: VoidSetting[] = []
  const proxy = unnamedWebServer(configuration) ?? seenProxy?.split('/')[2]
  if (proxy !== undefined) {
    const { trustedProxies } = configuration.access
    const isRefused = lists.length > 0 || byAddress.includes('access.cedarFile')
    const isListed =
      isIP(proxy) !== 0 && addressList('access.trustedProxies', trustedProxies)(proxy)
    found.push({
      kind: 'harmless',
      settings: [...lists, ...byAddress],
      reason: `on the real addresses of callers behind the web server${isIP(proxy) ? ` at ${proxy}` : ''}, because they are unknown; ${isRefused ? 'such callers are refused' : 'they share the rate of one network'}`,
      mend: isListed
        ? 'let that server set X-Forwarded-For, and give agents on its machine a listener with TCP or a Unix socket'
        : `if that server is yours, let it set X-Forwarded-For, and add ${proxy} to access.trustedProxies; see docs/guides/networks/company-networks.md`,
    })
  } else if (
    hasOnlyLocalCallers(configuration) &&
    deny.some((one) => !/^(?:127\.|::1\b)/.test(one))
  )
    found.push({
      kind: 'unprotected',
      settings: ['access.deny'],
      reason: 'on callers, because all come from this machine, also those behind a web server',
      mend: 'let the web server set X-Forwarded-For, and add it to access.trustedProxies',
    })
  if (isBehindTcpProxy(configuration))
    found.push({
      kind: 'unprotected',
      settings: [...lists, ...byAddress],
      reason:
        'on callers of the announced TCP address, because they arrive through a proxy on this machine',
      mend: 'let the proxy send the PROXY header (version 2), and add it to access.balancers',
    })
  const { dtn, bitchat } = configuration
  if ((dtn.isOn || bitchat.radios.length > 0) && dtn.listen.length > 0 && !dtn.requireTls)
    found.push({
      kind: 'unprotected',
      settings: lists,
      reason: 'on dtn.listen, which takes bundles from any network',
      mend: 'set dtn.requireTls to true, or empty dtn.listen',
    })
  return found
}

/** Returns the address of a web server that the settings show, or a word for it, unless it is trusted. */
function unnamedWebServer({ listen, announce, access, htx }: Configuration): string | undefined {
  const isSite = htx.name !== undefined && listen.some((one) => /\/tcp\/\d+\/ws\/htx/.test(one))
  if (!isSite && !announcesWebServer(announce, listen)) return undefined
  const listeners = listen.filter((address) => webAddress.test(address))
  const named = [...access.trustedProxies, ...access.balancers]
  const hosts = listeners.map((address) => address.split('/')[2] ?? '')
  // A web server calls a listener on loopback from loopback. Elsewhere, its address is not known.
  if (!hosts.every((host) => host === '127.0.0.1' || host === '::1'))
    return named.length === 0 && (isSite || announcesWebServer(announce, listen, true))
      ? 'its address'
      : undefined
  return hosts.some(addressList('access.trustedProxies', named)) ? undefined : hosts[0]
}

/** A web server that adds no header looks like a local agent. */
function hasOnlyLocalCallers({ listen, access }: Configuration): boolean {
  const isNamed = access.trustedProxies.length + access.balancers.length > 0
  return !isNamed && listen.some((one) => webAddress.test(one)) && listen.every(isLocal)
}

function isBehindTcpProxy({ listen, announce, access }: Configuration): boolean {
  const listeners = listen.filter((one) => plainTcpAddress.test(one) || one.startsWith('/unix/'))
  return (
    access.balancers.length === 0 &&
    listeners.length > 0 &&
    listeners.every(isLocal) &&
    announce.some((address) => plainTcpAddress.test(address) && !isNearAddress(address))
  )
}

async function asksForAddress(cedarFile: string | undefined): Promise<boolean> {
  const text = cedarFile === undefined ? '' : await readFile(cedarFile, 'utf8').catch(() => '')
  return text !== '' && (await import('@myelin/guard/cedar')).readsAddress(text)
}
