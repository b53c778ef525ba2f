// Where "myelin ca serve" listens. Agents fetch revocation lists at the address in their certificates, and
// go on without them in silence, so the server listens there or refuses to start.

import { lookup } from 'node:dns/promises'
import { isIP, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import type { ListenAddress } from '@myelin/authority'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { CliError, usageError } from '@myelin/command'

/** It is no setting of the register, because each member of a replicated one has addresses of its own. */
const fileName = 'server-addresses.json'
const localNames = ['localhost', '127.0.0.1']
const httpByDefault = { host: '127.0.0.1', port: 8080 }
const httpsPortByDefault = 8443

/** The options of the command. */
export interface StatedAddresses {
  readonly http?: string | undefined
  readonly https?: string | undefined
  readonly host: readonly string[]
  readonly 'trusted-proxy': readonly string[]
}

export interface ServerAddresses {
  readonly http: ListenAddress
  readonly https: ListenAddress
  /** The names in the certificate of the HTTPS server. */
  readonly hosts: readonly string[]
}

export interface Machine {
  /** The IP addresses of its interfaces. */
  addresses(): readonly string[]
  /** Resolves with no address for an unknown name. */
  resolve(host: string): Promise<readonly string[]>
}

const thisMachine: Machine = {
  addresses: () => Object.values(networkInterfaces()).flatMap((all = []) => all.map(addressOf)),
  resolve: async (host) => (await lookup(host, { all: true }).catch(() => [])).map(addressOf),
}

/** The options of this start, or those of the last one if it names no address. Throws `CLI_HOME`. */
export async function statedAddresses(
  home: string,
  { http, https, host, 'trusted-proxy': proxies }: StatedAddresses,
): Promise<StatedAddresses> {
  const given = { http, https, host, 'trusted-proxy': proxies }
  const stored = isEmpty(given) ? await fileStore(home).get(fileName) : undefined
  if (stored === undefined) return given
  try {
    return { ...given, ...JSON.parse(utf8Decode(stored) ?? '') }
  } catch (cause) {
    const message = `${join(home, fileName)} is damaged; name the addresses with --http, --https and --host`
    throw new CliError('CLI_HOME', message, { cause })
  }
}

/** A start on free ports says nothing about the next one. */
export async function rememberAddresses(home: string, stated: StatedAddresses): Promise<void> {
  if (isEmpty(stated) || [stated.http, stated.https].some((one) => one?.endsWith(':0'))) return
  await fileStore(home).put(fileName, utf8Encode(`${JSON.stringify(stated)}\n`))
}

/** The server's own address, for an authority that has none. Undefined if it is not clear where agents reach it. */
export function ownUrl(stated: StatedAddresses): string | undefined {
  const { host, port } = stated.http ? listenAddress('http', stated.http) : httpByDefault
  const name = stated.host.find((one) => !isLoopback(one))
  if (port === 0 || (name !== undefined && isLoopback(host))) return undefined
  return `http://${urlHost(isWildcard(host) ? (name ?? httpByDefault.host) : host)}:${port}`
}

/** `url` is the address in the certificates. Throws `CLI_USAGE` if agents could not reach the server there. */
export async function serverAddresses(
  stated: StatedAddresses,
  url: string | undefined,
  machine: Machine = thisMachine,
): Promise<ServerAddresses> {
  const target = url === undefined ? undefined : targetOf(url)
  const given = stated.http === undefined ? undefined : listenAddress('http', stated.http)
  const remote = stated.host.find((one) => !isLoopback(one))
  if (target && remote !== undefined && isLoopback(target.host))
    throw usageError(
      `certificates point to ${urlOf(target)}, so no revocation would reach agents on other machines; pass --url http://${urlHost(remote)}:${given?.port ?? target.port}`,
    )
  if (given && target && stated['trusted-proxy'].length === 0) checkReach(given, target, machine)
  const http = given ?? (target ? await listenerFor(target, machine) : httpByDefault)
  const everywhere = isIPv6(http.host) ? '::' : '0.0.0.0'
  const https = stated.https
    ? listenAddress('https', stated.https)
    : { host: isLoopback(http.host) ? '127.0.0.1' : everywhere, port: httpsPortByDefault }
  const isPublic = target !== undefined && !isLoopback(target.host) && !isLoopback(https.host)
  const names = isPublic ? [target.host, ...localNames] : localNames
  return { http, https, hosts: stated.host.length > 0 ? stated.host : names }
}

export function listenAddress(name: string, text: string): ListenAddress {
  const [, host = '', port = ''] =
    /^(?:\[([0-9a-f:]+)\]|([^:\s]+)):(\d{1,5})$/i
      .exec(text)
      ?.filter((part) => part !== undefined) ?? []
  if (host !== '' && Number(port) <= 65_535) return { host, port: Number(port) }
  throw usageError(
    `--${name} ${JSON.stringify(text.slice(0, 80))} is not an address; write HOST:PORT, such as 127.0.0.1:8080`,
  )
}

export function urlHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

async function listenerFor(target: ListenAddress, machine: Machine): Promise<ListenAddress> {
  const { host, port } = target
  if (host === 'localhost') return { host: '127.0.0.1', port }
  const isOwn = (address: string) => isLoopback(address) || machine.addresses().includes(address)
  if (isIP(host) && isOwn(host)) return target
  // Other machines may get another address for a name than this one does.
  const own = isIP(host) ? [] : (await machine.resolve(host)).filter(isOwn)
  if (own.length > 0)
    return { host: own.some((one) => isIPv6(one) && !isLoopback(one)) ? '::' : '0.0.0.0', port }
  throw usageError(
    `certificates point to ${urlOf(target)}, which is not an address of this machine, so no revocation would reach the agents; if a router or a load balancer forwards it here, pass --http 0.0.0.0:${port}`,
  )
}

/** A router may forward any address or port to an interface, but none to loopback. */
function checkReach(given: ListenAddress, target: ListenAddress, machine: Machine): void {
  if (given.port === 0) return
  const isHidden = isLoopback(given.host) && !isLoopback(target.host)
  const isTargetOwn = isLoopback(target.host) || machine.addresses().includes(target.host)
  const isBeside = isWildcard(given.host)
    ? isLoopback(target.host) && given.port !== target.port
    : isTargetOwn && isIP(given.host) && !isSame(given, target)
  if (!isHidden && !isBeside) return
  const host = isTargetOwn ? urlHost(target.host) : '0.0.0.0'
  throw usageError(
    `certificates point to ${urlOf(target)}, so no revocation would reach the agents from ${urlOf(given)}; pass --http ${host}:${target.port}, or name the web server in front with --trusted-proxy`,
  )
}

function isSame(given: ListenAddress, { host, port }: ListenAddress): boolean {
  return (
    given.port === port && (host === 'localhost' ? isLoopback(given.host) : given.host === host)
  )
}

function targetOf(url: string): ListenAddress {
  const { hostname, port } = new URL(url)
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80) }
}

function urlOf({ host, port }: ListenAddress): string {
  return `http://${urlHost(host)}:${port}`
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'))
}

function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

function isEmpty({ http, https, host, 'trusted-proxy': proxies }: StatedAddresses): boolean {
  return (http ?? https) === undefined && host.length + proxies.length === 0
}

function addressOf({ address }: { readonly address: string }): string {
  return address
}
