// A site whose certificates from Pebble last 16 s, so that a renewal falls into each trouble. Pebble has neither
// logins nor rate limits, so in those two cells a server in front of it refuses as Let's Encrypt does.

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:https'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { pebbleSetup, startNameServer } from '@myelin/fixtures/servers/pebble-setup'
import { eventually } from '@myelin/testkit'
import type { Cell } from './cell.ts'
import { type Certificate, certificateOf } from './certificates.ts'
import { empty, frozen, killed, renewed, slow } from './common-troubles.ts'
import type { Row, Trouble, TroubleName } from './row.ts'
import { ServerProcess } from './server-process.ts'

const name = 'www.example.test'
const ports = { port: 14_000, management: 15_000, acmePort: 5002 }
const [frontPort, sitePort] = [14_001, 8443]
const lifeSeconds = 16
const waitSeconds = 12

export const pebbleRow: Row = {
  server: 'pebble',
  use: 'certificates',
  // Pebble 2.4 has no flag for its version. This prints nothing that looks like one.
  version: ['pebble', '-config', '/dev/null'],
  open: async (cell) => {
    const certificate = certificateOf(cell)
    const server = await startPebble(cell, certificate)
    const refusal = await startFront(certificate)
    const troubles: Record<TroubleName, Trouble> = {
      killed: killed(server),
      frozen: frozen(server),
      refusing: refusal(503, 'serverInternal', 'down for maintenance'),
      full: refusal(429, 'rateLimited', 'too many new orders'),
      slow: slow(server),
      empty: empty(server),
      renewed: renewed(server, certificate),
    }
    const port = ['refusing', 'full'].includes(cell.trouble) ? frontPort : server.publicPort
    const options = {
      listen: [`/ip4/127.0.0.1/tcp/${sitePort}/htx`],
      htx: { name, acme: `https://127.0.0.1:${port}/dir`, acmePort: ports.acmePort },
      tls: { ca: readFileSync(certificate.caFile, 'utf8') },
    }
    let site = await cell.agent('site', options)
    const trouble = troubles[cell.trouble]
    let endedMs = Number.POSITIVE_INFINITY
    const end = async () => {
      await trouble.end()
      endedMs = Date.now()
    }
    return {
      named: /authority/,
      trouble: { ...trouble, end },
      work: visit,
      // The site must get a certificate after the trouble, and still have it after a restart without Pebble.
      missing: async (ids) => {
        const shown = await visit().catch(() => undefined)
        if (shown === undefined || shown.validFromDate.getTime() < endedMs) return ids
        const file = join(cell.folder, 'site', 'htx-certificate.json')
        const stored = () => new X509Certificate(JSON.parse(readFileSync(file, 'utf8')).chain)
        await eventually(() => stored().validFromDate >= shown.validFromDate)
        await cell.close(site)
        await server.kill()
        site = await cell.agent('site', options)
        const kept = await visit().catch(() => undefined)
        await server.start()
        return kept === undefined ? ids : []
      },
    }
  },
}

async function startPebble(cell: Cell, certificate: Certificate): Promise<ServerProcess> {
  const { files, words, environment } = pebbleSetup(
    { ...ports, names: (await startNameServer()).port },
    {
      certificate: certificate.certificateFile,
      privateKey: certificate.keyFile,
      // Pebble 2.4 reads the first of these, and 2.10 the second.
      certificateValidityPeriod: lifeSeconds,
      profiles: { default: { description: 'short', validityPeriod: lifeSeconds } },
    },
  )
  const file = join(cell.folder, 'pebble.json')
  writeFileSync(file, files['pebble.json'] ?? '')
  return await ServerProcess.start(cell, {
    program: 'pebble',
    port: ports.port,
    environment,
    words: () => words.map((word) => (word === 'pebble.json' ? file : word)),
  })
}

/** Resolves to a function that makes the trouble of one refusal. */
async function startFront({ certificateFile, keyFile }: Certificate) {
  let refusal: { status: number; type: string; detail: string } | undefined
  let [refused, quietUntilMs, isImpatient] = [0, 0, false]
  const identity = { cert: readFileSync(certificateFile), key: readFileSync(keyFile) }
  const front = createServer(identity, (asked, answer) => {
    const { url: path, method, headers } = asked
    const isOrder = path === '/order-plz'
    if (isOrder && Date.now() < quietUntilMs) isImpatient = true
    if (refusal === undefined || (refusal.status === 429 && !isOrder)) {
      const far = { host: '127.0.0.1', port: ports.port, path, method, headers, agent: false }
      const passed = request(far, (got) =>
        got.pipe(answer.writeHead(got.statusCode ?? 502, got.headers)),
      )
      asked.pipe(passed.on('error', () => answer.destroy()))
      return
    }
    refused += 1
    if (isOrder) quietUntilMs = refusal.status === 429 ? Date.now() + 1000 * waitSeconds : 0
    const wait = refusal.status === 429 && { 'retry-after': `${waitSeconds}` }
    answer.writeHead(refusal.status, { 'content-type': 'application/problem+json', ...wait })
    answer.end(JSON.stringify(refusal))
  })
  await once(front.listen(frontPort, '127.0.0.1'), 'listening')
  return (status: number, type: string, detail: string): Trouble => ({
    begin: () => {
      refusal = { status, type: `urn:ietf:params:acme:error:${type}`, detail }
    },
    isReal: () => refused > 0,
    end: async () => {
      // An order before the end of Retry-After fails the cell.
      await eventually(() => Date.now() >= quietUntilMs - 500 || isImpatient)
      if (isImpatient) throw new Error('an order came before the end of Retry-After')
      refusal = undefined
    },
    cause: new RegExp(detail),
  })
}

/** Rejects unless the certificate is for the site and valid. Pebble makes a new root at each start, so none is trusted. */
async function visit(): Promise<X509Certificate> {
  const socket = connect({ host: '127.0.0.1', port: sitePort, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const shown = socket.getPeerX509Certificate()
  socket.destroy()
  if (shown?.checkHost(name) && shown.validToDate.getTime() > Date.now()) return shown
  throw new Error('the site shows no valid certificate')
}
