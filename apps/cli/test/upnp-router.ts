// Lets a router of routers.ts open ports on request, by UPnP and PCP, with miniupnpd.

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Site } from './routers.ts'

const chains = `
  table inet miniupnpd {
    chain opened {}
    chain inward {}
    chain outward {}
    chain prerouting { type nat hook prerouting priority -110; jump inward; }
    chain postrouting { type nat hook postrouting priority 90; jump outward; }
  }`

/** `inside` is the router's network at home. The server ends with the router. */
export async function serveMappings({ router }: Site, inside: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-upnp-'))
  const settings = {
    ...{ ext_ifname: 'public', listening_ip: inside, enable_upnp: 'yes', enable_natpmp: 'yes' },
    ...{ upnp_table_name: 'miniupnpd', upnp_nat_table_name: 'miniupnpd' },
    ...{ upnp_forward_chain: 'opened', upnp_nat_chain: 'inward' },
    ...{ upnp_nat_postrouting_chain: 'outward', uuid: crypto.randomUUID() },
  }
  const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`)
  writeFileSync(join(folder, 'conf'), lines.join(''))
  router.run('nft', ['-f', '-'], chains)
  const words = ['-d', '-f', join(folder, 'conf'), '-P', join(folder, 'pid')]
  const server = router.start('miniupnpd', words)
  const log = createInterface({ input: server.stderr })
  const ready = new Promise<void>((resolve) =>
    log.on('line', (line) => /Listening for NAT-PMP/.test(line) && resolve()),
  )
  const ended = once(server, 'exit').then(() => 'ended')
  const outcome = await Promise.race([ready, ended])
  rmSync(folder, { recursive: true, force: true })
  if (outcome === 'ended') throw new Error('miniupnpd has ended')
}
