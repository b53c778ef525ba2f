// A home whose agent has run with the defaults and has joined a peer, and what a row needs around it.

import { once } from 'node:events'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { Authority } from '@myelin/fixtures/certificates/certificates'
import { MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { withSettings } from '../../../../../packages/config/src/setting-paths.ts'

/** Values by the paths of their settings. */
export type Settings = Readonly<Record<string, unknown>>

export interface Row {
  readonly value: unknown
  /** Settings that the agent had before the change, and keeps. */
  readonly beside?: Settings
  /** It is harmless: the start and the health report name the setting. With these further settings, they do not. */
  readonly namedUnless?: Settings
  /** The start is refused, and the health report names the setting. With these further settings, it does not. */
  readonly refusedUnless?: Settings
  /** The error of the start. */
  readonly refused?: RegExp
  /** What to observe, with its result before and after the change. */
  readonly effect?: readonly [
    observe: (agent: NodeAgent) => unknown,
    before: unknown,
    after: unknown,
  ]
}

export type Rows = Readonly<Record<string, Row>>
export type Scene = Awaited<ReturnType<typeof openScene>>

export const loopback = '/ip4/127.0.0.1/tcp/0'

export async function openScene() {
  const opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-settings-'))
  opened.defer(() => rmSync(folder, { recursive: true, force: true }))
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text, { mode: 0o600 })
    return join(folder, name)
  }
  const authority = new Authority()
  const { key, cert, pin } = authority.issue('IP:127.0.0.1')
  authority.dispose()
  const files = {
    ca: file('ca.pem', authority.cert),
    cert: file('cert.pem', cert),
    key: file('key.pem', key),
    secret: file('secret', 'a'.repeat(64)),
    meshKey: file('mesh.key', MeshKey.generate(systemRandom).toText()),
  }
  const peer = opened.use(
    await createAgent({ listen: [loopback], session: { ciphers: ['aes-256-gcm'] } }),
  )
  const tlsPeer = opened.use(await createAgent({ listen: [`${loopback}/tls`], tls: { key, cert } }))
  const site = opened.use(await createAgent({ listen: [`${loopback}/htx`], tls: { key, cert } }))
  const original = join(folder, 'original')
  {
    await using first = await createAgent({ home: original, trust: [{ agent: tlsPeer.id }] })
    await first.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
    await tlsPeer.trust.add({ agent: first.id, roles: ['member'], source: 'manual', addedMs: 0 })
  }
  let homes = 0
  const copyHome = (): string => {
    homes += 1
    const home = join(folder, `home-${homes}`)
    cpSync(original, home, { recursive: true })
    return home
  }
  let onBytes = (_bytes: Buffer): void => {}
  /** It reports the first bytes of each connection, and ends it. */
  const listener = createServer((socket) => {
    socket.on('error', () => {})
    socket.once('data', (bytes: Buffer) => {
      onBytes(bytes)
      socket.destroy()
    })
  }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  opened.defer(() => void listener.close())
  /** Resolves with the first bytes that the work sends to `port`. */
  const capture = async (work: Promise<unknown>): Promise<string> => {
    const received: Buffer[] = []
    onBytes = (bytes) => received.push(bytes)
    await work.catch(() => {})
    return received[0]?.toString('latin1') ?? ''
  }
  const { port } = listener.address() as AddressInfo
  const close = (): Promise<void> => opened.disposeAsync()
  return { file, files, pin, peer, tlsPeer, site, copyHome, port, capture, close }
}

export function optionsOf(home: string, settings: Settings): CreateAgentOptions {
  return withSettings({ home, listen: [loopback] }, Object.entries(settings))
}

/** `warnings` has the settings that the start has named. */
export async function start(home: string, settings: Settings) {
  const warnings: string[] = []
  const log = (_level: string, event: string, fields?: Record<string, unknown>): void => {
    if (event === 'setting-without-effect') warnings.push(String(fields?.reason))
  }
  const agent = await createAgent({
    ...optionsOf(home, settings),
    logger: { ...silentLogger, log },
  })
  return { agent, warnings, [Symbol.asyncDispose]: () => agent.close({ drainMs: 0 }) }
}

export function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  )
}
