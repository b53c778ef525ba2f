// Home routers of every kind, made of nftables in network namespaces. Like real ones, they drop what
// is addressed to themselves from outside.

import type { Machine, Networks } from './namespaces.ts'

/**
 * The internet inside the namespaces, from which no link leads out. The ranges for documentation do
 * not serve, because miniupnpd and libp2p take them for private ones.
 */
export const internet = '11.0.0'

export const routerKinds = [
  'full-cone',
  'restricted',
  'port-restricted',
  'symmetric-sequential',
  'symmetric-random',
] as const

/** `no-udp` is a firewall that lets only TCP pass. */
export type RouterKind = (typeof routerKinds)[number] | 'no-udp'

export interface Site {
  readonly router: Machine
  readonly machine: Machine
  /** The router's address in the internet. */
  readonly host: string
}

/** A machine with a public address. `networks` has to have one named `public`. */
export function publicMachine(networks: Networks, name: string, number: number): Machine {
  return networks.machine(name, { public: `${internet}.${number}` })
}

/** A machine at 192.168.`number`.2 behind a router. `networks` has to have one of this name. */
export function site(networks: Networks, name: string, number: number, kind: RouterKind): Site {
  const [host, inside] = [`${internet}.${number}`, `192.168.${number}`]
  const router = networks.machine(`${name}-router`, { public: host, [name]: `${inside}.1` })
  router.run('sysctl', ['-qw', 'net.ipv4.ip_forward=1'])
  router.run('nft', ['-f', '-'], rulesOf(kind, host, `${inside}.2`))
  const machine = networks.machine(name, { [name]: `${inside}.2` })
  machine.run('ip', ['route', 'add', 'default', 'via', `${inside}.1`])
  return { router, machine, host }
}

/** Linux keeps the inner port if it can, and lets in only answers: that is port-restricted. */
function rulesOf(kind: RouterKind, host: string, inner: string): string {
  const ports = Array.from({ length: 1_000 }, (_, index) => `${index} : ${30_000 + index}`)
  const out: Partial<Record<RouterKind, string>> = {
    'symmetric-random': 'masquerade fully-random',
    'symmetric-sequential': `meta l4proto { tcp, udp } snat to ${host} : numgen inc mod ${ports.length} map { ${ports} }`,
  }
  const letIn: Partial<Record<RouterKind, string>> = {
    'full-cone': `iifname "public" udp dport @ports dnat to ${inner}`,
    restricted: `iifname "public" ip saddr . udp dport @pairs dnat to ${inner}`,
  }
  return `
    table ip home {
      set ports { type inet_service; flags dynamic, timeout; timeout 2m; }
      set pairs { type ipv4_addr . inet_service; flags dynamic, timeout; timeout 2m; }
      chain in {
        type nat hook prerouting priority -100
        ${letIn[kind] ?? ''}
      }
      chain out {
        type nat hook postrouting priority 100
        oifname "public" ${out[kind] ?? 'masquerade'}
      }
      chain own { type filter hook input priority 0; iifname "public" drop; }
      chain pass {
        type filter hook forward priority 0; policy drop
        ${kind === 'no-udp' ? 'meta l4proto udp drop' : ''}
        oifname "public" update @ports { udp sport } update @pairs { ip daddr . udp sport }
        oifname "public" accept
        ct state established,related accept
        ct status dnat accept
      }
    }`
}
