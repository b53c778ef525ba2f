// What `htx.isRequired` means for the settings whose parts open sockets of their own, and so do not pass
// the rule of the fabric.

import { settingAt } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import { isCamouflaged } from '@myelin/transport/hidden-address'
import type { Configuration } from '../configuration/config-settings.ts'

type Exposes = (value: unknown, configuration: Configuration) => boolean

const isSet: Exposes = (value) => value === true || (Array.isArray(value) && value.length > 0)
const hasPlainAddress: Exposes = (value) => !(value as string[]).every(isCamouflaged)
const localHost = /^(?:localhost|127\.[\d.]+|\[?::1\]?)$/

/** Without TLS, the names of subjects, keys and spans show Myelin. */
const isPlainServer: Exposes = (value) => {
  const url = URL.parse(String(value))
  if (url === null || url.hostname === '') return false
  return !localHost.test(url.hostname) && !/^(?:tls|rediss|https|wss):$/.test(url.protocol)
}

/** The settings that can make an agent recognisable in the network. */
export const exposingSettings: Readonly<Record<string, Exposes>> = {
  listen: (_, configuration) => !listenAddresses(configuration).every(isCamouflaged),
  announce: hasPlainAddress,
  peers: hasPlainAddress,
  'discovery.bootstrap': hasPlainAddress,
  'relay.use': hasPlainAddress,
  'relay.engine': isPlainServer,
  'jobs.at': isPlainServer,
  'topics.broker': isPlainServer,
  'traces.url': isPlainServer,
  'audit.rekorUrl': isPlainServer,
  'audit.witnesses': (urls, configuration) =>
    (urls as string[]).some((url) => isPlainServer(url, configuration)),
  'keys.address': isPlainServer,
  'metrics.host': (host, { metrics }) => metrics.port !== 0 && !localHost.test(String(host)),
  'libp2p.isOn': isSet,
  'nnp.listen': isSet,
  'dtn.listen': isSet,
  'dtn.neighbours': isSet,
  'bitchat.radios': isSet,
}

/** A plain address without a port of its own is a default, as of a mesh, and gives way to `htx.isRequired`. */
export function listenAddresses({ listen, htx }: Configuration): readonly string[] {
  return htx.isRequired ? listen.filter((address) => !address.endsWith('/tcp/0')) : listen
}

/** Throws `NODE_CONFIGURATION` with all settings that contradict `htx.isRequired`. */
export function checkCamouflage(configuration: Configuration): void {
  if (!configuration.htx.isRequired) return
  const exposing = Object.entries(exposingSettings).flatMap(([path, exposes]) => {
    const value = settingAt(configuration, path)
    return value !== undefined && exposes(value, configuration) ? path : []
  })
  if (exposing.length === 0) return
  const message = `htx.isRequired is set, or follows from listeners that are all behind a web site, but these settings would cause traffic without camouflage: ${exposing.join(', ')}; remove them, use addresses with /htx over TCP and servers with TLS, or set htx.isRequired to false`
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
