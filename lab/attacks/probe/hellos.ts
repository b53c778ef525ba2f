// Fresh ClientHellos of the installed Chromium and of an agent, and what an observer could compare of them.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { profileOf } from '@myelin/fixtures/htx/hello-profile'
import {
  type ClientHello,
  decodeClientHello,
  encodeClientHello,
  fingerprintOf,
  isGrease,
} from '@myelin/htx/tls'
import type { StreamTransport } from '@myelin/transport'

const timeMsMax = 120_000
const types = ({ extensions }: ClientHello) => extensions.map(({ type }) => type)

/** Each returns the values of one ClientHello. */
export const traits: Readonly<Record<string, (hello: ClientHello) => string>> = {
  JA4: (hello) => fingerprintOf(hello).ja4,
  'all fields that are not random': (hello) => JSON.stringify(profileOf(hello)),
  length: (hello) => `${encodeClientHello(hello).length}`,
  'first extension after GREASE': (hello) => `${types(hello)[1]}`,
  'last extension before GREASE': (hello) => `${types(hello).at(-2)}`,
  'place of the key shares': (hello) => `${types(hello).indexOf(0x33)}`,
  'distance from the name to ALPN': (hello) =>
    `${Math.abs(types(hello).indexOf(0) - types(hello).indexOf(0x10))}`,
  'rises in the order': (hello) =>
    `${types(hello).filter((type, at, all) => !isGrease(type) && type > (all[at - 1] ?? 0)).length}`,
  'GREASE of the suites': ({ suites }) => `${suites[0]}`,
  'GREASE of the last extension': (hello) => `${types(hello).at(-1)}`,
  'whether suite and extension share their GREASE': (hello) =>
    `${hello.suites[0] === types(hello)[0]}`,
}

/** The browser reaches nothing but loopback. Its page calls the listener again and again. */
export function hellosOfChromium(count: number): Promise<ClientHello[]> {
  return capture(count, async (port, signal) => {
    const script = `<script>(async () => { for (;;) await fetch('https://localhost:${port}/').catch(() => {}) })()</script>`
    await using pages = createHttpServer((_, answer) =>
      answer.setHeader('content-type', 'text/html').setHeader('connection', 'close').end(script),
    )
    const profile = mkdtempSync(join(tmpdir(), 'myelin-chromium-'))
    const words =
      '--headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run --disable-background-networking --disable-component-update'
    const rules =
      '--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'
    const page = `http://localhost:${await listening(pages)}/`
    const browser = spawn(
      'chromium',
      [...words.split(' '), rules, `--user-data-dir=${profile}`, page],
      { stdio: 'ignore' },
    )
    signal.addEventListener('abort', () => browser.kill())
    await once(browser, 'exit')
    rmSync(profile, { recursive: true, force: true, maxRetries: 10 })
  })
}

export function hellosOfAgent(transport: StreamTransport, count: number): Promise<ClientHello[]> {
  return capture(count, async (port, signal) => {
    while (!signal.aborted)
      await transport.dial(`/dns4/localhost/tcp/${port}/htx/${'B'.repeat(53)}A`).catch(() => {})
  })
}

async function capture(
  count: number,
  call: (port: number, signal: AbortSignal) => Promise<void>,
): Promise<ClientHello[]> {
  const [hellos, enough] = [[] as ClientHello[], new AbortController()]
  await using server = createServer((socket) => {
    socket
      .on('error', () => {})
      .once('data', (chunk: Buffer) => {
        const hello = decodeClientHello(new Uint8Array(chunk))
        if (hello.ok && hellos.push(hello.value) >= count) enough.abort()
        socket.destroy()
      })
  })
  const late = setTimeout(() => enough.abort(), timeMsMax)
  await call(await listening(server), enough.signal)
  clearTimeout(late)
  if (hellos.length < count)
    throw new Error(`only ${hellos.length} of ${count} ClientHellos have come`)
  return hellos.slice(0, count)
}

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}
