// Firewall rules from the configuration. They open the ports on which the agent listens, close the
// rest of the ports 8000 to 8999, and let the agent reach the certificate authority. Pure: the
// result is text, which an operator loads.
//
// By default, all other traffic is left alone. Closed rules refuse it as well, which suits a
// container or a machine on which only the agent runs.

import type { Configuration } from '@myelin/agent'

export type FirewallFormat = 'nft' | 'iptables'

export interface FirewallOptions {
  readonly format: FirewallFormat
  /** Hosts of the certificate authority, as IP addresses. */
  readonly authorities?: readonly string[]
  /** Refuse all traffic that is not named here, in both directions. */
  readonly isClosed?: boolean
}

/** Ports that are always open, for the neural network protocol and for sessions over TLS. */
const usualPorts = [8443, 8444]
const shut = { first: 8000, last: 8999 }
const authorityPort = 443

type PortSettings = Pick<Configuration, 'listen' | 'nnp' | 'peers'> &
  Partial<Pick<Configuration, 'nat'>>

/** The ports of addresses that are reached over the network, not of loopback addresses. */
function portsOf(addresses: readonly string[], protocol: 'tcp' | 'udp'): readonly number[] {
  const form = new RegExp(`^/[a-z0-9]+/(?!127\\.|::1/|localhost/)[^/]+/${protocol}/(\\d+)`)
  const ports = addresses.map((address) => Number(form.exec(address)?.[1] ?? 0))
  const usual = protocol === 'tcp' ? usualPorts : []
  // Port 0 means any free port, which cannot be opened in advance.
  return [...new Set([...usual, ...ports.filter((port) => port > 0)])].sort((a, b) => a - b)
}

export function firewallRules(
  { listen, nnp, peers, nat }: PortSettings,
  { format, authorities = [], isClosed = false }: FirewallOptions,
): string {
  // A member that punches holes uses the number of its TCP port for UDP too. The configuration
  // does not show whether the agent is started with --mesh, so that is assumed.
  const isPunching = nat?.punchHoles === true
  const holes = isPunching ? listen.map((address) => address.replace('/tcp/', '/udp/')) : []
  const own = [...listen, ...holes, ...nnp.listen]
  const ports = (addresses: readonly string[]) => ({
    tcp: portsOf(addresses, 'tcp'),
    udp: portsOf(addresses, 'udp'),
  })
  const lines = format === 'nft' ? nftLines : iptablesLines
  const rules = { open: ports(own), dialled: ports([...own, ...peers]), authorities, isClosed }
  return `${lines(rules).join('\n')}\n`
}

type Ports = Readonly<Record<'tcp' | 'udp', readonly number[]>>

interface Rules {
  readonly open: Ports
  /**
   * The ports of peers: those of the configured peers, and this agent's own, because a swarm uses
   * the same ports everywhere.
   */
  readonly dialled: Ports
  readonly authorities: readonly string[]
  readonly isClosed: boolean
}

const isV6 = (address: string) => address.includes(':')

/** The rules are loaded completely or not at all, and can be loaded again without duplicates. */
function nftLines({ open, dialled, authorities, isClosed }: Rules): string[] {
  const accept = (ports: Ports) =>
    (['tcp', 'udp'] as const)
      .filter((protocol) => ports[protocol].length > 0)
      .map((protocol) => `${protocol} dport { ${ports[protocol].join(', ')} } accept`)
  const policy = isClosed ? 'drop' : 'accept'
  const always = ['ct state established,related accept']
  const neighbours = isClosed ? ['meta l4proto ipv6-icmp accept', 'ip protocol icmp accept'] : []
  const input = [
    ...always,
    'iif lo accept',
    ...neighbours,
    ...accept(open),
    ...(isClosed ? [] : [`meta l4proto { tcp, udp } th dport ${shut.first}-${shut.last} drop`]),
  ]
  const output = [
    ...always,
    'oif lo accept',
    ...neighbours,
    ...authorities.map((host) => {
      const family = isV6(host) ? 'ip6' : 'ip'
      return `${family} daddr ${host} tcp dport ${authorityPort} accept`
    }),
    ...(isClosed ? accept(dialled) : []),
  ]
  const chain = (hook: string, rules: readonly string[]) => [
    `  chain ${hook} {`,
    `    type filter hook ${hook} priority filter; policy ${policy};`,
    ...rules.map((rule) => `    ${rule}`),
    '  }',
  ]
  return [
    '#!/usr/sbin/nft -f',
    'table inet myelin',
    'delete table inet myelin',
    'table inet myelin {',
    ...chain('input', input),
    ...chain('output', output),
    '}',
  ]
}

/** A shell script. The rules are in chains of their own, so running the script again replaces them. */
function iptablesLines({ open, dialled, authorities, isClosed }: Rules): string[] {
  const accept = (chain: string, ports: Ports) =>
    (['tcp', 'udp'] as const).flatMap((protocol) =>
      ports[protocol].map((port) => `-A ${chain} -p ${protocol} --dport ${port} -j ACCEPT`),
    )
  const established = '-m state --state ESTABLISHED,RELATED -j ACCEPT'
  const icmp = (chain: string) => `-A ${chain} -p "$icmp" -j ACCEPT`
  const input = [
    `-A MYELIN-IN ${established}`,
    '-A MYELIN-IN -i lo -j ACCEPT',
    ...(isClosed ? [icmp('MYELIN-IN')] : []),
    ...accept('MYELIN-IN', open),
    ...(isClosed
      ? ['-A MYELIN-IN -j DROP']
      : (['tcp', 'udp'] as const).map(
          (protocol) => `-A MYELIN-IN -p ${protocol} --dport ${shut.first}:${shut.last} -j DROP`,
        )),
  ]
  const output = [
    `-A MYELIN-OUT ${established}`,
    '-A MYELIN-OUT -o lo -j ACCEPT',
    ...(isClosed ? [icmp('MYELIN-OUT'), ...accept('MYELIN-OUT', dialled)] : []),
  ]
  const authority = (family: 'ip' | 'ip6') =>
    authorities
      .filter((host) => isV6(host) === (family === 'ip6'))
      .map(
        (host) =>
          `${family}tables -A MYELIN-OUT -d ${host} -p tcp --dport ${authorityPort} -j ACCEPT`,
      )
  return [
    '#!/bin/sh',
    'set -e',
    'rules() {',
    '  tables=$1 icmp=$2',
    '  for chain in MYELIN-IN MYELIN-OUT; do',
    '    "$tables" -N "$chain" 2>/dev/null || "$tables" -F "$chain"',
    '  done',
    ...[...input, ...output].map((rule) => `  "$tables" ${rule}`),
    '  "$tables" -C INPUT -j MYELIN-IN 2>/dev/null || "$tables" -I INPUT -j MYELIN-IN',
    '  "$tables" -C OUTPUT -j MYELIN-OUT 2>/dev/null || "$tables" -I OUTPUT -j MYELIN-OUT',
    '}',
    'rules iptables icmp',
    'rules ip6tables icmpv6',
    ...authority('ip'),
    ...authority('ip6'),
    ...(isClosed ? ['iptables -A MYELIN-OUT -j DROP', 'ip6tables -A MYELIN-OUT -j DROP'] : []),
  ]
}
