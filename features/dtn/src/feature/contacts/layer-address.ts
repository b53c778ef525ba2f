// Addresses for bundles: multiaddrs that end in the convergence layer, followed by the name of the
// neighbour if there is one: /ip4/192.0.2.1/tcp/4556/tcpcl,
// /ip4/192.0.2.1/udp/4556/udpcl/dtn/rover.

import { isIPv4, isIPv6 } from 'node:net'
import type { Endpoint } from '../../bundle/endpoint.ts'
import { layerAddressPattern } from '../settings.ts'

export type LayerName = 'tcpcl' | 'mtcp' | 'udpcl'

export interface LayerAddress {
  readonly layer: LayerName
  readonly host: string
  readonly port: number
  /** The node, as `nodeOf` writes it. Needed for layers on which peers do not say who they are. */
  readonly neighbour: Endpoint | undefined
}

export function parseLayerAddress(text: string): LayerAddress | undefined {
  const [, kind, host = '', protocol, port, layer, scheme, name] =
    layerAddressPattern.exec(text) ?? []
  const isHost = kind === 'dns' || (kind === 'ip4' ? isIPv4(host) : isIPv6(host))
  const isProtocol = (layer === 'udpcl') === (protocol === 'udp')
  if (layer === undefined || !isHost || !isProtocol || Number(port) > 65_535) return undefined
  if (scheme === 'ipn' && !/^\d{1,15}$/.test(name ?? '')) return undefined
  const neighbour: Endpoint | undefined =
    name === undefined ? undefined : scheme === 'ipn' ? `ipn:${Number(name)}.0` : `dtn://${name}/`
  return { layer: layer as LayerName, host, port: Number(port), neighbour }
}

export function layerAddressText(layer: LayerName, host: string, port: number): string {
  const protocol = layer === 'udpcl' ? 'udp' : 'tcp'
  return `/${isIPv6(host) ? 'ip6' : 'ip4'}/${host}/${protocol}/${port}/${layer}`
}

/** A placeholder for a peer that has not named itself, so that quotas apply to it. */
export function strangerAt(address: string | undefined): Endpoint {
  return `dtn://${address ?? 'unknown'}/`
}
