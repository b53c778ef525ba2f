// The client that resembles a browser, with the web servers of others: certificates of RSA and ECDSA, a second
// ClientHello, tickets, and HTTP/2 where the server has it.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { authority, identity, skip } from '@myelin/fixtures/htx/htx-scene'
import {
  type ServerProgram,
  startNginx,
  startServer,
} from '@myelin/fixtures/servers/server-program'
import {
  chromiumPageRequest,
  chromiumTemplates,
  type HelloTemplate,
  type SessionTicket,
} from '@myelin/htx/tls'
import { patientMs, runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { BrowserSocket } from '../../src/feature/client/browser-socket.ts'
import { Http2Request } from '../../src/feature/client/http2-request.ts'
import { siteJudge } from '../../src/feature/client/site-judge.ts'

interface Server {
  readonly name: string
  readonly tool: string
  /** It listens on every interface, so it runs in a network of its own. */
  readonly isOpenToAll?: true
  /** With `isPicky`, it takes only P-256, for which the first ClientHello has no key. */
  start(files: Readonly<Record<string, string>>, isPicky: boolean): Promise<ServerProgram>
  /** What its page says of the first connection, and of one that was resumed. */
  readonly pages: readonly [RegExp, RegExp]
}

const built = mkdtempSync(join(tmpdir(), 'myelin-go-site-'))
after(() => rmSync(built, { recursive: true }))
let building: ReturnType<typeof runTool> | undefined

const servers: readonly Server[] = [
  {
    name: 'OpenSSL',
    tool: 'openssl',
    start: (files, isPicky) =>
      startServer('openssl', (port) => ({
        words:
          `s_server -www -accept 127.0.0.1:${port} -cert site.pem -groups ${isPicky ? 'P-256' : 'X25519'}`.split(
            ' ',
          ),
        files,
      })),
    pages: [/New, TLSv1\.3/, /Reused, TLSv1\.3/],
  },
  {
    name: 'nginx',
    tool: 'nginx',
    start: (files, isPicky) =>
      startNginx(
        `ssl http2; ssl_protocols TLSv1.3; ssl_certificate site.pem; ssl_certificate_key site.pem;
ssl_ecdh_curve ${isPicky ? 'prime256v1' : 'X25519'}; return 200 "$server_protocol $ssl_session_reused $http_user_agent";`,
        files,
      ),
    pages: [/^HTTP\/2\.0 \. Mozilla\/5\.0 .* Safari\/537\.36$/, /^HTTP\/2\.0 r Mozilla/],
  },
  {
    name: 'Go',
    tool: 'go',
    start: async (files, isPicky) => {
      const [program, source] = [join(built, 'site'), join(import.meta.dirname, 'site-server.go')]
      building ??= runTool('go', ['build', '-o', program, source], {
        cwd: built,
        timeoutMs: patientMs(300_000),
      })
      const { code, stderr } = await building
      assert.equal(code, 0, stderr)
      return await startServer(program, (port) => ({
        words: [`${port}`, 'site.pem', `${isPicky}`],
        files,
      }))
    },
    pages: [
      /^HTTP\/2\.0 resumed=false Mozilla\/5\.0 .* Safari\/537\.36$/,
      /^HTTP\/2\.0 resumed=true/,
    ],
  },
  {
    name: 'BoringSSL',
    tool: 'bssl-tool',
    isOpenToAll: true,
    start: (files, isPicky) =>
      startServer('bssl-tool', (port) => ({
        words:
          `server -www -loop -accept ${port} -key site.pem -cert site.pem -curves ${isPicky ? 'P-256' : 'X25519'}`.split(
            ' ',
          ),
        files,
      })),
    pages: [/TLSv1\.3.*Resumed session: no/s, /TLSv1\.3.*Resumed session: yes/s],
  },
]

/** Returns the page, a ticket, and the number of times that the client has said hello. */
async function visit(port: number, template: HelloTemplate, ticket?: SessionTicket) {
  const raw = connect({ port, host: '127.0.0.1' })
  const tickets: SessionTicket[] = []
  const verifyServer = siteJudge(systemClock, () => [authority?.cert ?? ''])
  const socket = new BrowserSocket(raw, {
    template,
    ticket,
    verifyServer,
    host: 'localhost',
    random: systemRandom,
    nowMs: () => Date.now(),
    onTicket: (one) => void tickets.push(one),
  })
  // The random of a HelloRetryRequest (RFC 8446 §4.1.3).
  const isRetried = once(raw, 'data').then(([chunk]) =>
    (chunk as Buffer).includes('cf21ad74e59a6111', 0, 'hex'),
  )
  await once(socket, 'secureConnect')
  const request = { host: 'localhost', version: template.version }
  const chunks: Uint8Array[] = []
  await new Promise<void>((closed) => {
    const data = (chunk: Uint8Array) => void chunks.push(chunk)
    socket.on('error', () => {})
    if (socket.protocol === 'h2') {
      const modern = new Http2Request(socket, systemRandom)
      modern.incoming.attach({ data, closed })
      modern.ask(request, { isVisit: true })
    } else
      socket
        .on('data', data)
        .on('end', closed)
        .on('close', closed)
        .write(chromiumPageRequest(request))
  })
  socket.destroy()
  return { page: `${Buffer.concat(chunks)}`, ticket: tickets[0], isRetried: await isRetried }
}

const pems = [authority?.issue('DNS:localhost'), identity].map((one) => `${one?.key}${one?.cert}`)
const templates = [chromiumTemplates[0], chromiumTemplates.at(-1)] as HelloTemplate[]

const isAlone = Object.keys(networkInterfaces()).join() === 'lo'
const alone = [
  '--user',
  '--map-root-user',
  '--net',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
]
const withoutNamespace =
  !isAlone &&
  spawnSync('unshare', [...alone, 'true']).status !== 0 &&
  'there are no network namespaces'

/** Runs the test of this server again, where there is only loopback. */
async function repeatAlone(name: string): Promise<void> {
  const words = [
    '--conditions=@myelin/source',
    `--test-name-pattern=^${name} `,
    '--test-reporter=tap',
    import.meta.filename,
  ]
  const { stdout } = await runTool('unshare', [
    ...alone,
    'env',
    '-u',
    'NODE_TEST_CONTEXT',
    process.execPath,
    ...words,
  ])
  assert.match(stdout, /^# pass 1\n# fail 0$/m)
}

for (const { name, tool, isOpenToAll = false, start, pages } of servers)
  test(`${name} serves the client, and lets it resume`, {
    skip: skip || skipWithoutTool(tool) || (isOpenToAll && withoutNamespace),
    timeout: patientMs(360_000),
    tags: ['slow'],
  }, async () => {
    verifies('R206', 'R215')
    if (isOpenToAll && !isAlone) return await repeatAlone(name)
    for (const pem of pems)
      for (const isPicky of [false, true]) {
        await using server = await start({ 'site.pem': pem }, isPicky)
        for (const template of templates) {
          const first = await visit(server.port, template)
          assert.match(first.page, pages[0])
          assert.equal(first.isRetried, isPicky)
          assert.match((await visit(server.port, template, first.ticket)).page, pages[1])
        }
      }
  })
